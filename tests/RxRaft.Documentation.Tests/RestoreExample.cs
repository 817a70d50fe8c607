using System.Collections.Immutable;

namespace RxRaft.Documentation;

/// <summary>The example of "After a restore" in state-machines.md.</summary>
public sealed class RestoreExample
{
    [Fact]
    public void Clone_keeps_its_jobs_but_neither_workers_nor_webhooks() => Assert.Equal(
        new Cluster(["job"], [], null), new Scheduler().ApplyRestore(new(["job"], ["worker-1:80"], "https://shop"), isClone: true, default),
        (first, second) => first.Jobs.SequenceEqual(second.Jobs) && (first.Workers, first.Webhook) == (second.Workers, second.Webhook));

    private sealed record Cluster(ImmutableList<string> Jobs, ImmutableList<string> Workers, string? Webhook);

    [RaftCommand("add-job")]
    private sealed record AddJob(string Name) : ICommand<Cluster, int>
    {
        public (Cluster, int) Apply(Cluster state, ApplyContext context) =>
            (state with { Jobs = state.Jobs.Add(Name) }, state.Jobs.Count + 1);
    }

    private sealed class Scheduler : RaftStateMachine<Cluster>
    {
        public override Cluster InitialState => new([], [], null);

        // begin-snippet: state-machines-after-restore
        public override Cluster ApplyRestore(Cluster state, bool isClone, ApplyContext context) =>
            state with { Workers = [], Webhook = isClone ? null : state.Webhook };       // the new workers register themselves
        // end-snippet
    }
}

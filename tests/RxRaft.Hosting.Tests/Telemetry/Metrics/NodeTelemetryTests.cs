using System.Collections.Concurrent;
using System.Diagnostics;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

[Collection(WholeProcessCollection.Name)]
public sealed class NodeTelemetryTests
{
    [Fact]
    public async Task Proposal_is_traced_as_a_child_of_the_callers_activity_with_term_and_outcome()
    {
        var activities = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo  = source => source.Name == "RxRaft",
            Sample          = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register);
        var node = hosts.GetListNode();

        using var caller = new Activity("a request").Start();
        await node.ProposeAsync("a").WaitAsync(MaxWait);
        await Assert.ThrowsAsync<ArgumentException>(() => node.ProposeAsync(ListStateMachine.UnserializableCommand));

        Assert.Equal(2, activities.Count);
        var (applied, failed) = (activities.First(), activities.Last());
        Assert.Equal(("rxraft.propose", caller.SpanId), (applied.OperationName, applied.ParentSpanId));
        Assert.Equal((1L, (long)node.Status.Term.Value, "applied"),
            (applied.GetTagItem("rxraft.node.id"), applied.GetTagItem("rxraft.term"), applied.GetTagItem("rxraft.proposal.outcome")));
        Assert.Equal((ActivityStatusCode.Ok, ActivityStatusCode.Error), (applied.Status, failed.Status));
        Assert.Equal("failed", failed.GetTagItem("rxraft.proposal.outcome"));
        Assert.Same(caller, Activity.Current);
    }

    [Fact]
    public async Task Proposals_are_not_measured_without_a_listener()
    {
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register);

        Assert.False(hosts.GetService<RaftHost>().Running!.Telemetry.MeasuresProposals);
    }
}

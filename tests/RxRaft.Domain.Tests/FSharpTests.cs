using System.Buffers;
using Microsoft.Reactive.Testing;
using static RxRaft.Domain.FSharp.Values;

namespace RxRaft.Domain;

/// <summary>Domains in F#. <c>ShapeTests</c> takes the types of F# through every place where a value is written.</summary>
public sealed class FSharpTests
{
    [Fact]
    public void Ledger_of_the_README_runs() => Assert.Equal((70, 30), FSharp.Ledger.transferDuringCrash());

    [Fact]
    public void Command_can_return_unit()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Lines());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var leader = cluster.AwaitLeader();
        var client = cluster.GetClient<Line>(cluster.Nodes.First(node => node != leader));

        cluster.Await(client.ProposeAsync(new Clear("sold"), "key"));
        cluster.Await(cluster[leader].TakeSnapshotAsync());

        Assert.Equal(0, cluster.Await(client.ReadStateAsync()).Count);
    }

    [Fact]
    public void Mutable_field_is_refused() => Assert.Contains(
        "state.Count can be assigned: remove 'mutable'", FindRefusal(new Counter(0)), StringComparison.Ordinal);

    [Fact]
    public void Mutable_field_in_a_case_of_a_union_is_refused() =>
        Assert.Contains("Count can be assigned", FindRefusal(Holder.Nothing), StringComparison.Ordinal);

    [Fact]
    public void Array_is_refused_with_a_replacement_of_FSharp() => Assert.Contains(
        "state.Items has the type Int32[]: use a list", FindRefusal(new FSharp.Values.Buffer([])), StringComparison.Ordinal);

    [Fact]
    public void Nested_option_is_not_sent_because_it_would_arrive_as_None()
    {
        var edit = new Edit(new(null));
        var serializer = new SystemTextJsonSerializer<Edit>();

        var refusal = Assert.ThrowsAny<Exception>(() => serializer.Serialize(edit, new ArrayBufferWriter<byte>()));

        Assert.Contains("value.NewNote is read back with another value", refusal.Message, StringComparison.Ordinal);
    }

    private static string FindRefusal<TState>(TState state)
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Constant<TState>(state));
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        return Assert.ThrowsAny<Exception>(cluster.Start).Message;
    }

    private sealed class Constant<TState>(TState state) : RaftStateMachine<TState>(converters(), [typeof(Ignore)])
    {
        public override TState InitialState => state;

        [RaftCommand("ignore")]
        private sealed record Ignore : ICommand<TState, bool>
        {
            public (TState, bool) Apply(TState state, ApplyContext context) => (state, true);
        }
    }
}

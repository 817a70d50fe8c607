using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>The ids of <c>context.NewId()</c> are new, and are the same wherever a command is applied.</summary>
public sealed class NewIdTests
{
    [Fact]
    public void All_nodes_and_a_replay_get_the_same_ids_in_ascending_order()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Ids());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var leader = cluster.AwaitLeader();
        var first = cluster.Await(cluster.GetClient<ImmutableList<Guid>>(leader).ProposeAsync(new Create(3)));
        cluster.PowerOff(leader);
        cluster.Restart(leader);
        var second = cluster.Await(cluster.GetClient<ImmutableList<Guid>>(leader).ProposeAsync(new Create(2)));

        Guid[] all = [.. first, .. second];
        Assert.Equal(all, all.Distinct().Order());
        Assert.All(cluster.Nodes, node => Assert.Equal(all, cluster.Await(cluster.GetClient<ImmutableList<Guid>>(node).ReadStateAsync())));
    }

    [Fact]
    public void Repeated_index_of_a_later_term_gives_another_id() => Assert.True(CreateAt(term: 8, index: 5) > CreateAt(term: 7, index: 5));

    [Fact]
    public void Id_is_a_UUID_with_the_term_the_index_and_a_counter()
    {
        var id = CreateAt(term: 0x1A2_B3C4_D5E6, index: (1UL << 38) + 1);

        Assert.Equal(("01a2b3c4-d5e6-8001-8000-000001000000", 8), ($"{id}", id.Version));
    }

    [Fact]
    public void Each_call_of_ApplyRestore_gets_the_same_ids()
    {
        IStateMachine<ImmutableList<Guid>> machine = new Ids();

        Assert.Equal(machine.ApplyRestore([], isClone: false, default), machine.ApplyRestore([], isClone: false, default));
    }

    [Fact]
    public void Unit_test_with_equal_contexts_gets_new_ids()
    {
        var (state, _) = new Create(1).Apply([], new Ids().CreateContext());
        (state, _) = new Create(1).Apply(state, new Ids().CreateContext());

        Assert.Equal(2, state.Distinct().Count());
    }

    private static Guid CreateAt(ulong term, ulong index)
    {
        IStateMachine<ImmutableList<Guid>> machine = new Ids();
        return machine.Apply([], new Create(1), new() { Term = new(term), Index = new(index) }).State.Single();
    }

    [RaftCommand("create")]
    private sealed record Create(int Count) : ICommand<ImmutableList<Guid>, ImmutableList<Guid>>
    {
        public (ImmutableList<Guid>, ImmutableList<Guid>) Apply(ImmutableList<Guid> ids, ApplyContext context)
        {
            ImmutableList<Guid> created = [.. Enumerable.Range(0, Count).Select(_ => context.NewId())];
            return (ids.AddRange(created), created);
        }
    }

    private sealed class Ids() : RaftStateMachine<ImmutableList<Guid>>(commandTypes: [typeof(Create)])
    {
        public override ImmutableList<Guid> InitialState => [];

        public override ImmutableList<Guid> ApplyRestore(ImmutableList<Guid> state, bool isClone, ApplyContext context) =>
            state.Add(context.NewId());
    }
}

using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Further state machines of the application, as in guides/named-state-machines.md.</summary>
internal static class Visits
{
    public static void AddTo(Shop shop)
    {
        var first = new VisitCounter(level: 2);
        var next = shop.Release == Release.NewLevelOfNamed ? new(level: 3) : first;
        var counts = new Acknowledgements(shop, "acknowledged commands of a named state machine stay");
        shop.Register((process, raft) => Add(raft, process.HasNextRelease ? next : first));
        shop.Swarm.WithRequests(at: shop.HasWork, request: async services =>
        {
            var (client, call) = (services.GetRequiredService<IRaftClient<long>>(), counts.Begin());
            if (shop.IsQuiet) counts.OnRead(call, await client.ReadStateAsync());
            else counts.OnResult(call, await client.ProposeAsync(new Visit()));
        });
    }

    public static void AddUnusedMachine(Shop shop) => shop.Register((process, raft) =>
    {
        if (process.HasNextRelease) Add(raft, new SearchCounter());
    });

    private static void Add<TState>(RaftBuilder raft, RaftStateMachine<TState> counter) =>
        raft.AddStateMachine(counter, added => added.ServeClients());

    [RaftCommand("visit")]
    private sealed record Visit : ICommand<long, long>
    {
        public (long, long) Apply(long count, ApplyContext context) => (count + 1, count + 1);
    }

    [RaftCommand("search")]
    private sealed record Search : ICommand<int, int>
    {
        public (int, int) Apply(int count, ApplyContext context) => (count + 1, count + 1);
    }

    private sealed class VisitCounter(int level) : RaftStateMachine<long>
    {
        public override string Name => "visits";

        public override long InitialState => 0;

        public override int MaxFeatureLevel => level;
    }

    private sealed class SearchCounter : RaftStateMachine<int>
    {
        public override string Name => "searches";

        public override int InitialState => 0;
    }
}

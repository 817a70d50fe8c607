using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Verification.Application;

/// <summary>Parts of the application's own, as in guides/parts.md.</summary>
internal static class Visits
{
    public static void AddTo(Shop shop)
    {
        var first = new RaftPart<long, int, long>("visits", new Counter<int>(level: 2));
        var next = shop.Release == Release.NewLevelOfPart ? new("visits", new Counter<int>(level: 3)) : first;
        var counts = new Acknowledgements(shop, "acknowledged commands of a part stay");
        shop.Register((process, raft) => raft.AddPart(process.HasNextRelease ? next : first));
        shop.Swarm.WithRequests(at: shop.HasWork, request: async services =>
        {
            var (client, call) = (services.GetRequiredService<IRaftClient<long, int, long>>(), counts.Begin());
            if (shop.IsQuiet) counts.OnRead(call, await client.ReadStateAsync());
            else counts.OnResult(call, await client.ProposeAsync(1));
        });
    }

    public static void AddUnusedPart(Shop shop) => shop.Register((process, raft) =>
    {
        if (process.HasNextRelease) raft.AddPart(new RaftPart<long, string, long>("searches", new Counter<string>(level: 1)));
    });

    private sealed class Counter<TCommand>(int level) : JsonStateMachine<long, TCommand, long>
    {
        public override long InitialState => 0;

        public override int MaxFeatureLevel => level;

        public override (long State, long Result) Apply(long count, TCommand command, ApplyContext context) => (count + 1, count + 1);
    }
}

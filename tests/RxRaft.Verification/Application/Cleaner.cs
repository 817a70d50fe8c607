using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Leader work, as in guides/leader-work.md.</summary>
internal sealed class Cleaner(Shop shop, IServiceProvider services, Cleaner.Attempts attempts) : ILeaderService
{
    private const string Resource = "the cleanup";

    public static void AddTo(Shop shop)
    {
        var (store, attempts) = (shop.Store, new Attempts());
        store.AddTroubles();
        shop.Register((_, raft) => (raft as RaftBuilder)?.AddLeaderService<Cleaner>().Services.AddSingleton(shop).AddSingleton(attempts));
        shop.Swarm
            .Eventually("leader work runs", () => store.IsServed(Resource) || !store.CanBeServed(Resource) || Fails(), Shop.RecoveryLimit)
            .HoldsOrIsReported("leader work that fails is reported", () => !Fails(), nameof(Cleaner))
            .HoldsOrIsReported("leader work that does not end is reported", () => !store.Running.Any(IsOverdue), nameof(Cleaner));

        // The guide says that such a node stays the leader, and tries again at least every 10 s.
        bool Fails() => shop.Swarm.Now - attempts.FailedAt < TimeSpan.FromSeconds(12);

        bool IsOverdue(Work work) => work is { Resource: Resource, HasOverrun: true } && !store.WasPaused(work.Job.Process);
    }

    public async Task ExecuteAsync(Leadership leadership, CancellationToken leadershipLost)
    {
        var job = new Job(shop, services, leadershipLost);
        try
        {
            await shop.Store.RunAsync(new(job, Resource, (long)leadership.Term.Value, leadershipLost), maxStopSeconds: 0);
        }
        catch (StoreException)
        {
            attempts.FailedAt = shop.Swarm.Now;
            throw;
        }
    }

    /// <summary>What the runs at all nodes share.</summary>
    internal sealed class Attempts
    {
        public TimeSpan FailedAt { get; set; }
    }
}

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

    /// <summary>Work fails for 15 s in each of two unhealthy processes, and its last failure counts for another 12 s.</summary>
    private static readonly TimeSpan MoveLimit = TimeSpan.FromSeconds(45);

    /// <summary>A run must last 10 s longer than the one that has failed, which counts for up to two minutes.</summary>
    private static readonly TimeSpan AlarmEndLimit = TimeSpan.FromSeconds(150);

    public static void AddTo(Shop shop)
    {
        var (store, attempts) = (shop.Store, new Attempts());
        store.AddFaults();
        shop.Register((_, raft) => (raft as RaftBuilder)?.AddLeaderService<Cleaner>().Services.AddSingleton(shop).AddSingleton(attempts));
        shop.Swarm
            .Eventually("leader work runs", () => store.IsServed(Resource) || !store.CanBeServed(Resource) || Fails(), Shop.RecoveryLimit)
            .Eventually("leader work leaves an unhealthy process", () => !Fails() || !CanMove(), MoveLimit)
            .HoldsOrIsReported("leader work that fails is reported", () => !Fails(), nameof(Cleaner))
            .HoldsOrIsReported("leader work that does not end is reported", () => !store.Running.Any(IsOverdue), nameof(Cleaner))
            .Eventually("LeaderWorkStuck ends with its cause", () => !shop.Swarm.Processes.Any(HasNeedlessAlarm), AlarmEndLimit)
            .Eventually("leader work leaves a process where it hangs", () => !IsBlocked() || !CanMove(), Shop.RecoveryLimit);
        shop.ExpectAlarm(AlarmKind.LeaderWorkStuck, "leader work that fails", Fails, promptSeconds: 25);
        shop.ExpectPromptly("leader work runs", () => store.IsServed(Resource) || store.WasFaulty, seconds: 8 + shop.CleanupSeconds);

        bool IsBlocked() => !store.IsServed(Resource) && !Fails() && !store.HangsUnnoticed(Resource);

        bool HasNeedlessAlarm(SwarmProcess node) => node.IsHealthy && !store.Has(WorkFault.Throws, node, Resource)
            && node.Alarms.Any(alarm => alarm.Kind == AlarmKind.LeaderWorkStuck);

        // The guide says that a leader tries again at least every 10 s.
        bool Fails() => shop.Swarm.Now - attempts.FailedAt < TimeSpan.FromSeconds(12);

        // A node at which the work has failed recently is not tried again.
        bool CanMove() => shop.Swarm.Processes.Any(node =>
            node is { IsNode: true, IsHealthy: true } && !store.Has(WorkFault.Throws, node, Resource) && !attempts.FailedIn.Contains(node));

        bool IsOverdue(Work work) => work is { Resource: Resource, HasOverrun: true } && !store.WasPaused(work.Job.Process);
    }

    public async Task ExecuteAsync(long fencingToken, CancellationToken leadershipLost)
    {
        var job = new Job(shop, services, leadershipLost);
        try
        {
            var work = new Work(job, Resource, fencingToken, leadershipLost) { IsSupervised = true };
            await shop.Store.RunAsync(work, maxStopSeconds: 0);
            if (work.HasOverrun) attempts.FailedIn.Add(job.Process);
            await shop.Store.CleanUpAsync(work);
        }
        catch (Exception failure) when (failure is StoreException or StoreTimeoutException)
        {
            attempts.FailedAt = shop.Swarm.Now;
            attempts.FailedIn.Add(job.Process);
            throw;
        }
    }

    /// <summary>What the runs at all nodes share.</summary>
    internal sealed class Attempts
    {
        public TimeSpan FailedAt { get; set; }

        public System.Collections.Generic.HashSet<SwarmProcess> FailedIn { get; } = [];
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Leader work, as in guides/leader-election.md.</summary>
internal sealed class Cleaner(Shop shop, IServiceProvider services, WorkContext context, Cleaner.Attempts attempts) : BackgroundService
{
    private const string Resource = "the cleanup";

    public static void AddTo(Shop shop)
    {
        var (store, attempts) = (shop.Store, new Attempts());
        store.AddFaults();
        shop.Register((_, raft) =>
        {
            if (raft.IsNode) raft.AddLeaderService<Cleaner>().Services.AddSingleton(shop).AddSingleton(attempts);
        });
        shop.Swarm
            .Eventually("leader work runs", () => store.IsServed(Resource) || !store.CanBeServed(Resource) || Fails(), Shop.RecoveryLimit)
            .HoldsOrIsReported("leader work that fails is reported", () => !Fails(), nameof(Cleaner))
            .HoldsOrIsReported("leader work that does not end is reported", () => !store.Running.Any(IsOverdue), nameof(Cleaner))
            .Eventually("the alarms of leader work end with their cause", () => !shop.Swarm.Processes.Any(HasNeedlessAlarm),
                Shop.RecoveryLimit + store.ProgressDelay)
            .Eventually("leader work leaves a process where it hangs", () => !IsBlocked() || !CanMove(), Shop.RecoveryLimit);
        shop.ExpectAlarm(AlarmKind.LeaderWorkFailing, "leader work that fails", Fails, promptSeconds: 45);
        shop.ExpectPromptly("leader work runs", () => store.IsServed(Resource) || store.WasFaulty, seconds: 8 + shop.CleanupSeconds);

        bool IsBlocked() => !store.IsServed(Resource) && !Fails() && !store.HangsUnnoticed(Resource);

        bool HasNeedlessAlarm(SwarmProcess node) => node.IsHealthy && !store.Has(WorkFault.Throws, node, Resource)
            && node.Alarms.Any(alarm => alarm.Kind == AlarmKind.LeaderWorkStuck || alarm.Kind == AlarmKind.LeaderWorkFailing);

        // The guide says that a leader tries again at least every 10 s.
        bool Fails() => shop.Swarm.Now - attempts.FailedAt < TimeSpan.FromSeconds(12);

        // A node hands over only once in ten minutes, and only to a voter whose own run has returned.
        bool CanMove() => !HasRecurred() && shop.Swarm.Processes.Any(node =>
            node is { IsNode: true, IsHealthy: true } && !store.Running.Any(work => work.Resource == Resource && work.Job.Process == node));

        bool HasRecurred() => store.Running.Any(work => work.Resource == Resource && attempts.Overruns.Exists(earlier =>
            earlier.Job.IsAlive && earlier.Job.Process == work.Job.Process && shop.Swarm.Now - earlier.EndedAt < TimeSpan.FromMinutes(10)));

        bool IsOverdue(Work work) => work is { Resource: Resource, HasOverrun: true } && !store.WasPaused(work.Job.Process);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var job = new Job(shop, services, stoppingToken);
        try
        {
            var work = new Work(job, Resource, context.FencingToken, stoppingToken) { IsSupervised = true, Context = context };
            await shop.Store.RunAsync(work, maxStopSeconds: 0);
            if (work.HasOverrun) attempts.Overruns.Add((job, shop.Swarm.Now));
            await shop.Store.CleanUpAsync(work);
        }
        catch (Exception failure) when (failure is StoreException or StoreTimeoutException)
        {
            attempts.FailedAt = shop.Swarm.Now;
            throw;
        }
    }

    /// <summary>What the runs at all nodes share.</summary>
    internal sealed class Attempts
    {
        public TimeSpan FailedAt { get; set; }

        /// <summary>The runs that have returned only after they had ignored their cancellation.</summary>
        public List<(Job Job, TimeSpan EndedAt)> Overruns { get; } = [];
    }
}

using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Commands that race with their timers, and holders that propose after a pause. The only store is the cluster.</summary>
internal sealed class Payroll(Swarm swarm)
{
    private const string Leader = "leader work", Partition = "a partition", Singleton = "a singleton service", Lock = "a lock";

    /// <summary>Between the check of the lease and the command, so that most pauses begin there.</summary>
    private static readonly TimeSpan ComputeTime = TimeSpan.FromSeconds(1);

    private readonly bool usesWallClock = swarm.Random.NextBool(0.5);
    private readonly Dictionary<string, TimeSpan> paidAt = [];
    private long lastOffer;
    private bool hasRejection;

    public void Add()
    {
        var book = new PayrollBook(usesWallClock);
        swarm
            .WithNodes(services => Register(services.AddRaft(_ => { }).AddStateMachine(book, own => own.ServeClients()))
                .AddLeaderService<LeaderPayer>())
            .WithClients(2, services => Register(services.AddRaftClient(_ => { }).AddStateMachine(book)))
            .WithRequests(RaceAsync)
            .With(Faults.Pause with { Weight = 6 }, Faults.Isolation with { Weight = 3 })
            .Sometimes("the command of a former holder is rejected", () => hasRejection);
        foreach (var work in (string[])[Leader, Partition, Singleton, Lock])
            swarm.Eventually($"the holder of {work} pays", () => HasPaidRecently(work), Shop.RecoveryLimit);
    }

    private static IRaftClient<Wages> GetClient(IServiceProvider services) => services.GetRequiredService<IRaftClient<Wages>>();

    private RaftBuilder Register(RaftBuilder raft)
    {
        raft.AddLocks().AddWorkers().AddSingletonService<SingletonPayer>(OnLeaseLost.Restart, "payer");
        raft.Services.AddSingleton(this).AddHostedService<PartitionPayer>().AddHostedService<LockPayer>();
        return raft;
    }

    private bool HasPaidRecently(string work) => swarm.Now - paidAt.GetValueOrDefault(work) < 10 * ComputeTime;

    /// <summary>Accepts or prolongs an offer within some milliseconds of its deadline.</summary>
    private async Task RaceAsync(IServiceProvider services)
    {
        var (client, time) = (GetClient(services), services.GetRequiredService<TimeProvider>());
        var offer = new PayrollCommand.Offer(++lastOffer, usesWallClock);
        var deadline = Task.Delay(PayrollCommand.OfferTime + TimeSpan.FromMilliseconds(swarm.Random.NextBetween(-8, 8)), time);
        await client.ProposeAsync(offer);
        await deadline;
        await client.ProposeAsync<bool>(swarm.Random.NextBool(0.7) ? new PayrollCommand.Accept(offer.Id) : offer);

        var wages = await client.ReadStateAsync();
        swarm.Assert("a cancelled or moved timer does not fire", wages.WrongExpiry == "", wages.WrongExpiry);
        swarm.Assert("a former holder has no effect", wages.WrongPayment == "", wages.WrongPayment);
    }

    /// <param name="stop">Checked only before the computation.</param>
    /// <param name="forCommands">Work passes no token to its commands. The holder of a lock must.</param>
    private async Task PayAsync(IServiceProvider services, string work, long token, CancellationToken stop, CancellationToken forCommands)
    {
        var time = services.GetRequiredService<TimeProvider>();
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(ComputeTime, time, CancellationToken.None);
            try
            {
                await GetClient(services).ProposeAsync(new PayrollCommand.Pay(work, token), forCommands);
                paidAt[work] = swarm.Now;
            }
            catch (RaftRequestException failure)
            {
                hasRejection |= failure.Cause == RejectionCause.LeaseEnded;
            }
        }
    }

    private sealed class LeaderPayer(Payroll payroll, IServiceProvider services, WorkContext work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            payroll.PayAsync(services, Leader, work.FencingToken, stoppingToken, CancellationToken.None);
    }

    private sealed class SingletonPayer(Payroll payroll, IServiceProvider services, WorkContext work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            payroll.PayAsync(services, Singleton, work.FencingToken, stoppingToken, CancellationToken.None);
    }

    private sealed class PartitionPayer(Payroll payroll, IServiceProvider services, RaftWorkers workers) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => workers.Join("payers", partitions: 1).RunWhileOwnerAsync(
            (work, stop) => payroll.PayAsync(services, Partition, work.FencingToken, stop, CancellationToken.None), stoppingToken);
    }

    private sealed class LockPayer(Payroll payroll, IServiceProvider services, RaftLockProvider locks, TimeProvider time)
        : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            for (; ; await Task.Delay(ComputeTime, time, stoppingToken))
            {
                try
                {
                    await using var handle = await locks.CreateLock("payday").AcquireAsync(cancellationToken: stoppingToken);
                    using var end = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stoppingToken);
                    await payroll.PayAsync(services, Lock, handle.FencingToken, end.Token, end.Token);
                }
                catch (Exception failure) when (failure is RaftRequestException or OperationCanceledException)
                {
                    // The cluster is out of reach, or the lock is lost. The delay notices a stop of the host.
                }
            }
        }
    }
}

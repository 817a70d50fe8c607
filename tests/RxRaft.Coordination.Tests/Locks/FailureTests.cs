using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>Failures of holders, connections and nodes. In all of them, the simulation checks that no lock is freed too early.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class FailureTests
{
    [Theory]
    [InlineData(true, false), InlineData(false, true)]
    public void Holder_with_a_broken_connection_finds_out_before_the_next_one_starts(bool losesCommands, bool losesReplies)
    {
        using var group = new SimulatedLocks();
        var holder = group.AddProcess(clockRate: 0.97);
        var lost = group.Await(holder.Acquire()).HandleLostToken;
        var next = group.AddProcess().Acquire();
        group.Advance(3);

        (holder.LosesCommands, holder.LosesReplies) = (losesCommands, losesReplies);

        Assert.True(group.Cluster.TryRunUntil(_ => lost.IsCancellationRequested, Expiry));
        Assert.False(group.Cluster.TryRunUntil(_ => next.IsCompleted, Seconds(0.5)));          // the time that the holder has to stop
        group.Await(next, seconds: losesCommands ? 1.5 : 10.3);
    }

    [Fact]
    public void Lease_counts_from_the_command_and_not_from_its_reply()
    {
        using var group = new SimulatedLocks();
        var holder = group.AddProcess();
        group.Await(holder.Acquire("b"));       // opens the lease
        holder.ReplyDelay = Seconds(2.5);
        var lost = group.Await(holder.Acquire(), seconds: 3).HandleLostToken;
        group.Advance(5);

        holder.LosesCommands = true;

        group.Await(group.AddProcess().Acquire(), seconds: 10.3);
        Assert.True(lost.IsCancellationRequested);
    }

    [Fact]
    public void Paused_holder_finds_out_when_it_continues()
    {
        using var group = new SimulatedLocks();
        var (holder, other) = (group.AddProcess(), group.AddProcess());     // a look at one lock ends all of its process
        var lost = group.Await(holder.Track(holder.Locks.CreateLock("a").AcquireAsync())).HandleLostToken;
        var untracked = group.Await(other.Locks.CreateLock("b").AcquireAsync().AsTask());
        var lostByTimer = untracked.HandleLostToken;

        holder.Pause(Seconds(15));
        other.Pause(Seconds(15));
        group.Advance(14.99);
        Assert.Equal((true, false), (lost.IsCancellationRequested, lostByTimer.IsCancellationRequested));
        group.Advance(0.011);

        Assert.True(lostByTimer.IsCancellationRequested);
    }

    [Fact]
    public void Paused_waiter_does_not_use_a_grant_that_has_expired()
    {
        using var group = new SimulatedLocks();
        var (holder, waiter) = (group.AddProcess(), group.AddProcess());
        var (first, attempt) = (group.Await(holder.Acquire()), waiter.Acquire());
        group.Advance(1);

        waiter.Pause(Seconds(15));
        group.Await(holder.Release(first));
        var second = group.Await(holder.Acquire(), seconds: 11);

        Assert.False(group.Cluster.TryRunUntil(_ => attempt.IsCompleted, Seconds(10)));
        group.Await(holder.Release(second));
        Assert.True(group.Await(attempt).FencingToken > second.FencingToken);
    }

    [Fact]
    public void Grant_that_arrives_late_is_renewed_before_it_is_handed_out()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        group.Await(process.Acquire("b"));
        process.ReplyDelay = Seconds(0.5);
        var attempt = process.TryAcquire();

        process.Pause(Seconds(6));

        var handle = group.Await(attempt, seconds: 9)!;
        process.LosesCommands = true;
        Assert.False(group.Cluster.TryRunUntil(_ => handle.HandleLostToken.IsCancellationRequested, Seconds(4)));
    }

    [Fact]
    public void Grant_that_arrives_after_the_end_of_its_lease_fails_unless_there_is_time_to_repeat()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        group.Await(process.Acquire("c"));
        process.ReplyDelay = Seconds(0.5);
        var (brief, patient) = (process.TryAcquire("a"), process.Acquire("b"));

        process.Pause(Seconds(9.5));

        Assert.Throws<RaftRequestException>(() => group.Await(brief, seconds: 11));
        Assert.False(group.Await(patient, seconds: 2).HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Crashed_holder_and_crashed_waiters_delay_the_next_by_one_expiry()
    {
        using var group = new SimulatedLocks();
        var crashing = Enumerable.Range(0, 4).Select(_ => group.AddProcess()).ToList();
        crashing.ForEach(process => process.Acquire());
        group.Advance(2);

        crashing.ForEach(process => process.Crash());

        group.Await(group.AddProcess().Acquire(), seconds: 10.3);
    }

    [Theory]
    [InlineData(0, false), InlineData(5, false), InlineData(9.4, false), InlineData(7, true)]
    public void Crashed_holder_loses_its_lock_within_the_expiry_and_one_failover(double leaderCrash, bool followersRestart)
    {
        using var group = new SimulatedLocks();
        var holder = group.AddProcess();
        group.Await(holder.Acquire());
        group.Advance(2);
        var (leader, start) = (group.Leader, group.Cluster.Now);

        // No process sends commands now. A node that restarts forgets how long ago the last one was.
        holder.Crash();
        group.Advance(leaderCrash);
        group.Cluster.PowerOff(leader);
        foreach (var follower in group.Cluster.RunningNodes.Where(_ => followersRestart))
        {
            group.Cluster.PowerOff(follower);
            group.Cluster.Restart(follower);
        }

        Assert.True(group.Cluster.TryRunUntil(_ => group.Latest.State.Requests.IsEmpty, Seconds(20)));
        Assert.InRange(group.Cluster.Now - start, Seconds(9.3), Expiry + Seconds(1));
    }

    [Theory]
    [InlineData(0), InlineData(0.15), InlineData(0.3), InlineData(0.44)]
    public void Holder_keeps_its_lock_through_a_failover_of_three_quarters_of_the_expiry(double phase)
    {
        using var group = new SimulatedLocks();
        var handle = group.Await(group.AddProcess().Acquire());
        group.Advance(2 + phase);

        foreach (var node in group.Cluster.Nodes) group.Cluster.PowerOff(node);
        group.Advance(7.2);
        foreach (var node in group.Cluster.Nodes) group.Cluster.Restart(node);
        group.Cluster.RunFor(Expiry * 2);

        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Tokens_follow_the_term_so_that_they_jump_with_it_after_a_restore()
    {
        using var group = new SimulatedLocks();
        group.Cluster.PowerOff(group.Leader);
        group.Advance(2);

        var handle = group.Await(group.AddProcess().Acquire());

        Assert.Equal(group.Cluster[group.Leader].Status.Term.Value * 1_000 + 1, (ulong)handle.FencingToken);
    }

    [Fact]
    public void Holders_and_waiters_write_no_commands_after_their_first_renewal()
    {
        using var group = new SimulatedLocks();
        var handle = group.Await(group.AddProcess().Acquire());
        group.AddProcess().Acquire();
        group.Cluster.RunFor(Expiry * 1.1);
        var idle = group.Latest.State;

        group.Cluster.RunFor(Expiry * 2);

        Assert.Same(idle, group.Latest.State);
        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    /// <remarks>A late answer to the release says that the cluster does not have the request, which is no longer true.</remarks>
    [Theory]
    [InlineData(0), InlineData(2.3), InlineData(2.5), InlineData(2.7), InlineData(2.9)]
    public void Acquire_that_arrives_after_its_release_is_ended_by_the_next_renewals(double releaseReplyDelay)
    {
        using var group = new SimulatedLocks();
        using var cancellation = new CancellationTokenSource();
        var process = group.AddProcess();
        var kept = group.Await(process.Acquire("b"));
        process.CommandDelay = command => Seconds(command is LockCommand.Acquire ? 2 : 0);
        process.ExtraReplyDelay = command => Seconds(command is LockCommand.Release ? releaseReplyDelay : 0);
        var attempt = process.Acquire(cancellationToken: cancellation.Token);

        cancellation.Cancel();

        Assert.True(group.Cluster.TryRunUntil(_ => group.Latest.State.Requests.Count == 2, Seconds(2.1)));
        Assert.ThrowsAny<OperationCanceledException>(() => group.Await(attempt));
        group.Advance(1);
        Assert.NotNull(group.Await(group.AddProcess().TryAcquire()));
        Assert.False(kept.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Process_that_can_propose_nothing_releases_one_lock_and_keeps_the_other()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var (released, kept) = (group.Await(process.Acquire("a")), group.Await(process.Acquire("b")));
        process.LosesProposals = true;

        _ = process.Release(released);

        group.Await(group.AddProcess().Acquire("a"), seconds: 0.6);
        group.Cluster.RunFor(Expiry * 2);
        Assert.False(kept.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Lock_that_is_lost_before_its_result_arrives_is_not_handed_out()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        process.RequestTimeout = 2 * Expiry;
        process.ExtraReplyDelay = command => Seconds(command is LockCommand.Acquire ? 15 : 0);
        var attempt = process.TryAcquire();
        group.Advance(1);       // a renewal brings the grant

        process.LosesCommands = true;

        Assert.Throws<RaftRequestException>(() => group.Await(attempt, seconds: 16));
    }

    [Fact]
    public void Waiter_whose_lease_is_lost_queues_again()
    {
        using var group = new SimulatedLocks();
        var (holder, waiter) = (group.AddProcess(), group.AddProcess());
        var (first, attempt) = (group.Await(holder.Acquire()), waiter.Acquire());
        group.Advance(1);
        waiter.LosesCommands = true;
        group.Cluster.RunFor(Expiry * 1.1);
        Assert.Single(group.Latest.State.Requests);

        waiter.LosesCommands = false;

        Assert.True(group.Cluster.TryRunUntil(_ => group.Latest.State.Requests.Count == 2, Seconds(3.1)));
        group.Await(holder.Release(first));
        group.Await(attempt);
    }

    [Fact]
    public void Revoked_lock_is_lost_alone_and_freed_after_about_a_lifetime()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var (revoked, kept) = (group.Await(process.Acquire("a")), group.Await(process.Acquire("b")));
        var revoke = new LeaseCommand.Revoke(group.Latest.State.Requests.Values.Single(one => one.Token == revoked.FencingToken).Key);
        var next = group.AddProcess().Acquire("a");

        _ = group.Cluster.GetClient<LockTable>(group.Leader).ProposeAsync(new LockCommand.ForLeases(revoke));

        Assert.True(group.Cluster.TryRunUntil(_ => revoked.HandleLostToken.IsCancellationRequested, Seconds(0.6)));
        Assert.False(group.Cluster.TryRunUntil(_ => next.IsCompleted, Seconds(8.9)));
        group.Await(next);
        group.Cluster.RunFor(Expiry * 2);
        Assert.False(kept.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Lock_whose_release_is_lost_is_freed_while_the_process_keeps_its_others()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var (released, kept) = (group.Await(process.Acquire("a")), group.Await(process.Acquire("b")));
        process.CommandDelay = command => Seconds(command is LockCommand.Release ? 1_000 : 0);

        group.Await(Task.WhenAll(process.Release(released), group.AddProcess().Acquire("a")), seconds: 10.3);

        Assert.False(kept.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Release_is_repeated_after_an_outage_that_outlasts_its_request()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var handle = group.Await(process.Acquire());

        process.LosesCommands = true;
        group.Await(process.Release(handle), seconds: 3.1);
        process.LosesCommands = false;

        group.Await(group.AddProcess().Acquire(), seconds: 3.5);
    }

    [Theory]
    [InlineData(0), InlineData(7)]
    public void Release_without_an_answer_waits_until_the_lease_is_lost_and_no_longer(double secondsAfterCut)
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var handle = group.Await(process.Acquire("a"));
        var lost = group.Await(process.Acquire("b")).HandleLostToken;
        (process.LosesCommands, process.RequestTimeout) = (true, 10 * Expiry);
        group.Advance(secondsAfterCut);

        var release = process.Release(handle);

        Assert.True(group.Cluster.TryRunUntil(_ => release.IsCompleted || lost.IsCancellationRequested, Expiry));
        Assert.True(group.Cluster.TryRunUntil(_ => release.IsCompleted && lost.IsCancellationRequested, Seconds(0.001)));
    }

    [Fact]
    public void Lost_handles_of_all_kinds_are_disposed_at_once_within_a_cancellation()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var handles = group.Await(Task.WhenAll(
            process.Acquire("a"),
            process.Track(process.Locks.CreateSemaphore("b", 2).AcquireAsync()),
            process.Track(process.Locks.CreateReaderWriterLock("c").AcquireReadLockAsync()),
            process.Track(process.Locks.CreateReaderWriterLock("d").AcquireWriteLockAsync())));
        var disposedAtOnce = 0;
        handles[0].HandleLostToken.Register(() => disposedAtOnce = handles.Count(handle => process.Release(handle).IsCompleted));

        process.LosesCommands = true;
        group.Cluster.RunFor(Expiry);

        Assert.Equal(handles.Length, disposedAtOnce);
    }

    [Fact]
    public void Waiter_that_is_cancelled_by_a_loss_does_not_wait_for_its_withdrawal()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var lost = group.Await(process.Acquire()).HandleLostToken;
        var waiter = process.Acquire(cancellationToken: lost);
        group.Advance(1);

        process.LosesCommands = true;

        Assert.True(group.Cluster.TryRunUntil(_ => lost.IsCancellationRequested, Expiry));
        Assert.True(waiter.IsCanceled);
    }

    [Fact]
    public void Request_without_an_answer_does_not_wait_for_its_withdrawal()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        group.Await(process.Acquire("b"));
        process.LosesProposals = true;

        var attempt = process.TryAcquire();

        Assert.Throws<RaftRequestException>(() => group.Await(attempt, process.RequestTimeout.TotalSeconds + 0.01));
    }

    [Fact]
    public void Disposed_provider_ends_the_wait_of_earlier_and_later_releases()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var (first, second) = (group.Await(process.Acquire("a")), group.Await(process.Acquire("b")));
        process.LosesCommands = true;
        var earlier = process.Release(first);

        process.Locks.Dispose();

        group.Await(earlier);
        group.Advance(1);
        group.Await(process.Release(second));
    }

    [Fact]
    public void Disposed_provider_still_releases_a_lock_while_its_connection_is_open()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var handle = group.Await(process.Acquire());
        process.Locks.Dispose();

        group.Await(process.Release(handle));

        group.Await(group.AddProcess().Acquire());
    }

    [Fact]
    public void Disposed_provider_ends_an_attempt_that_the_group_has_not_answered()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        process.LosesCommands = true;
        var attempt = process.TryAcquire();

        process.Locks.Dispose();

        Assert.Throws<ObjectDisposedException>(() => group.Await(attempt));
    }

    [Fact]
    public void Attempt_without_an_answer_fails_unless_it_has_time_to_repeat()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        process.LosesReplies = true;
        var (brief, patient) = (process.TryAcquire(), process.Acquire());

        Assert.Throws<RaftRequestException>(() => group.Await(brief, seconds: 5));
        group.Advance(30);
        process.LosesReplies = false;

        group.Await(patient, seconds: 5);
        Assert.Single(group.Latest.State.Requests);
    }

    [Theory]
    [InlineData("rxraft.lock.lost", 1), InlineData("rxraft.lock.waiting", 1)]
    public void Failure_of_a_holder_and_a_waiter_is_measured(string metric, long expected)
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var group = new SimulatedLocks(meterFactory: services.GetRequiredService<IMeterFactory>());
        using var collector = new MetricCollector<long>(services.GetRequiredService<IMeterFactory>(), "RxRaft", metric);
        var process = group.AddProcess();
        group.Await(process.Acquire());
        process.Acquire();

        process.LosesCommands = true;
        group.Cluster.RunFor(Expiry * 2);

        collector.RecordObservableInstruments();
        Assert.Equal(expected, collector.LastMeasurement?.Value);
    }

    [Fact]
    public void Group_without_locks_closes_the_lease_and_then_writes_no_commands()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        group.Await(process.Release(group.Await(process.Acquire())));
        Assert.True(group.Cluster.TryRunUntil(_ => group.Latest.State.Leases.Entries.IsEmpty, Expiry));
        var idle = group.Latest.State;

        group.Cluster.RunFor(Expiry * 3);

        Assert.Same(idle, group.Latest.State);              // each command makes a new one
        Assert.NotNull(group.Await(process.TryAcquire()));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    [Trait(Category.Name, Category.Slow)]
    public void Lock_has_one_holder_and_growing_tokens_whatever_fails(ulong seed)
    {
        using var group = new SimulatedLocks(seed);
        var random = new SeededRandom(seed);
        var faults = new FaultInjector(group.Cluster, random.Fork(), FaultSet.Basic.With(Faults.Pause).With(Faults.LeadershipTransfer));
        var processes = Enumerable.Range(0, 4).Select(_ => group.AddProcess(random.NextBetween(0.97, 1.03))).ToList();
        var attempts = processes.Select(process => process.Acquire()).ToArray();
        var tokens = new List<long>();

        for (var step = 0; step < 400; step++)
        {
            var i = random.NextInt(processes.Count);
            if (random.NextBool(0.1)) faults.Inject(1);
            if (random.NextBool(0.05)) faults.StopFaults();
            if (random.NextBool(0.15)) Disturb(processes[i], random);
            if (attempts[i].IsCompleted && !processes[i].IsPaused && random.NextBool(0.7))
            {
                _ = processes[i].Release(group.Await(attempts[i]));
                attempts[i] = processes[i].Acquire();
            }

            group.Cluster.TryRunUntil(_ => RecordOnlyHolder(), random.NextBetween(TimeSpan.Zero, Seconds(1)));
        }

        Assert.True(tokens.Count >= 10, $"only {tokens.Count} holders, seed {seed}");
        Assert.Equal(tokens.Order(), tokens);

        bool RecordOnlyHolder()
        {
            if (processes.SelectMany(process => process.GetValidHandles()).SingleOrDefault() is { FencingToken: var token }
                && token != tokens.LastOrDefault()) tokens.Add(token);
            return false;
        }
    }

    private static void Disturb(SimulatedProcess process, SeededRandom random)
    {
        var maxDelay = Seconds(random.NextBool(0.15) ? 5 : 0.05);
        (process.LosesCommands, process.LosesReplies) = (random.NextBool(0.15), random.NextBool(0.15));
        (process.CommandDelay, process.ReplyDelay) = (_ => random.NextBetween(TimeSpan.Zero, maxDelay), maxDelay / 2);
        if (random.NextBool(0.15)) process.Pause(random.NextBetween(TimeSpan.Zero, Expiry * 2));
    }
}

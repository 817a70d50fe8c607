using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.DistributedLock;

/// <summary>Renews the leases of one provider, observes its grants, and reports the loss of a lock before the cluster frees it.</summary>
/// <remarks>
/// §6.4.1: a lease counts from the time when its command was sent, because the cluster has received it later. Nothing depends on the
/// state of a connection. Thread-safe; tasks are completed and commands are sent outside the lock. Renewals and their replies run
/// on the scheduler, so a holder may block the thread pool.
/// </remarks>
internal sealed class LeaseKeeper : IDisposable
{
    private const int RoundsPerLease = 20, RequestsPerCommand = 1_000;

    private readonly Lock gate = new();
    private readonly Dictionary<long, Lease> leases = [];
    private readonly SerialDisposable observation = new();
    private readonly LockConnection connection;
    private readonly IScheduler scheduler;
    private readonly TaskScheduler replies;
    private readonly IStopwatch clock;
    private readonly LockMetrics metrics;
    private long lastNumber, highestToken;
    private ulong? groupIdentity;
    private bool isScheduled, isObserving, isDisposed;

    /// <param name="scheduler">A <see cref="LeaseScheduler"/>, or one with virtual time.</param>
    public LeaseKeeper(LockConnection connection, TimeSpan expiry, double clockDriftBound, IScheduler scheduler, LockMetrics metrics)
    {
        (this.connection, this.scheduler, this.metrics, clock) = (connection, scheduler, metrics, scheduler.StartStopwatch());
        replies = new SchedulerTasks(scheduler);

        // The drift counts twice. The second time is the margin for a late timer, and for work that needs a moment to stop.
        Duration = expiry * (1 - clockDriftBound) * (1 - clockDriftBound);
    }

    public TimeSpan Now => clock.Elapsed;

    /// <inheritdoc cref="LockCommand.SeenToken"/>
    public long SeenToken => Volatile.Read(ref highestToken);

    /// <summary>Asynchronous, except in virtual time, where all must run on the thread of the scheduler.</summary>
    public TaskCreationOptions Continuations =>
        scheduler is LocalScheduler ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;

    private TimeSpan Duration { get; }

    private TimeSpan RoundInterval => Duration / RoundsPerLease;

    /// <summary>Adds a lease before its command is sent, since the grant may be observed before the result arrives.</summary>
    public Lease Add(LockTarget target)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, typeof(RaftLockProvider));
            var lease = new Lease(++lastNumber, target, Continuations);
            leases.Add(lease.Number, lease);
            if (!isScheduled) scheduler.Schedule(RoundInterval, RunRound);
            isScheduled = true;
            return lease;
        }
    }

    /// <summary>Ends the renewals of a lease.</summary>
    public void Remove(Lease lease)
    {
        lock (gate) leases.Remove(lease.Number);
    }

    /// <summary>Records that the cluster has accepted a request: with a token as a holder, with 0 as a waiter.</summary>
    public void Confirm(Lease lease, TimeSpan sent, long token)
    {
        Update(lease.Number, token, validUntil: sent + Duration);
        if (token == 0) ObserveGrants();
    }

    /// <summary>Takes the result of a release, which names the waiters of this provider that have got the lock.</summary>
    public void OnReleased(LockResult result)
    {
        if (result is LockResult.Released { Grants: [_, ..] grants }) OnGrants(grants);
    }

    /// <summary>Loses a lock now if its time is over. After a pause of the process, its holder may run before the timer does.</summary>
    public void EndIfOverdue(Lease lease)
    {
        lock (gate)
            if (lease.ValidUntil > Now) return;
        End([lease.Number], "its lease has ended, probably because the process was paused");
        _ = lease.Lost.CancelAsync();           // another thread may have ended the lease, but not cancelled its token yet
    }

    public async Task RenewAsync(Lease lease, CancellationToken cancellationToken)
    {
        var (sent, command) = (Now, CreateRenewal([new(lease.Number, lease.Token)]));
        OnRenewed(command, sent, await connection.Propose(command, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Ends all confirmed requests if an answer is from a new, restored or recovered group. Waiters then ask again.</summary>
    public void CheckIdentity(ulong identity)
    {
        long[] confirmed;
        lock (gate)
        {
            (var previous, groupIdentity) = (groupIdentity, identity);
            if (previous is null || previous == identity) return;

            confirmed = [.. leases.Values.Where(lease => lease.ValidUntil is not null).Select(lease => lease.Number)];
        }

        End(confirmed, "the group was replaced by a new, restored or recovered one");
    }

    /// <summary>Loses all locks and ends all waits. The locks are left to expire, because their holders may still be at work.</summary>
    public void Dispose()
    {
        long[] all;
        lock (gate) (isDisposed, all) = (true, [.. leases.Keys]);
        observation.Dispose();
        End(all, "its provider was disposed");
    }

    private void RunRound()
    {
        long[] overdue, abandoned;
        Grant[] renewed;
        bool hasWaiters, stopsObserving;
        lock (gate)
        {
            // A lease that would end before the next round ends now.
            var nextRound = Now + RoundInterval;
            overdue = Find(lease => lease.IsHeld && lease.ValidUntil <= nextRound);
            abandoned = Find(lease => lease.IsAbandoned);
            isScheduled = leases.Count > 0;
            if (isScheduled) scheduler.Schedule(RoundInterval, RunRound);
        }

        End(overdue, "it was not renewed in time: the group was out of reach, or the process was paused or overloaded");
        End(abandoned, "its handle was collected as garbage without being disposed");
        lock (gate)
        {
            renewed = [.. leases.Values.Where(lease => lease.ValidUntil is not null).Select(lease => new Grant(lease.Number, lease.Token))];
            hasWaiters = leases.Values.Any(lease => lease is { ValidUntil: not null, Token: 0 });
            stopsObserving = isObserving && !hasWaiters;
        }

        if (stopsObserving) StopObserving();
        if (hasWaiters || stopsObserving) ObserveGrants();

        // Earlier renewals continue: if the group is slow, one of them is the first to be answered.
        foreach (var requests in renewed.Chunk(RequestsPerCommand)) StartRenewal(requests);

        long[] Find(Func<Lease, bool> condition) => [.. leases.Values.Where(condition).Select(lease => lease.Number)];
    }

    private LockCommand.Renew CreateRenewal(Grant[] requests) => new(connection.Client, new(requests)) { SeenToken = SeenToken };

    private void StartRenewal(Grant[] requests)
    {
        var (sent, command, timeout) = (Now, CreateRenewal(requests), new CancellationTokenSource());
        var timer = scheduler.Schedule(Duration, timeout.Cancel);
        _ = connection.Propose(command, timeout.Token)
            .ContinueWith(OnReply, CancellationToken.None, TaskContinuationOptions.HideScheduler, replies);

        void OnReply(Task<LockResult> reply)
        {
            timer.Dispose();
            if (reply.Exception is null && !reply.IsCanceled) OnRenewed(command, sent, reply.Result);
        }
    }

    private void OnRenewed(LockCommand.Renew command, TimeSpan sent, LockResult result)
    {
        End(((LockResult.Renewed)result).Missing, "the group has ended it");
        foreach (var request in command.Requests) Update(request.Number, token: 0, validUntil: sent + Duration);
    }

    /// <summary>Records that waiters have got their locks. It may be called again with the same ones.</summary>
    private void OnGrants(IEnumerable<Grant> grants)
    {
        foreach (var grant in grants) Update(grant.Number, grant.Token, validUntil: null);
    }

    /// <summary>Starts the observation if there are waiters. It costs the node a query for each change, so it ends without them.</summary>
    private void ObserveGrants()
    {
        var subscription = new SingleAssignmentDisposable();
        lock (gate)
        {
            if (isObserving || !leases.Values.Any(lease => lease is { ValidUntil: not null, Token: 0 })) return;
            (isObserving, observation.Disposable) = (true, subscription);
        }

        // After a failure, the next round observes again.
        subscription.Disposable = connection.Grants.Subscribe(OnGrants, _ => StopObserving(), StopObserving);
    }

    /// <summary>In virtual time the callbacks run at once, because another thread would leave that time.</summary>
    private void CancelLost(CancellationTokenSource[] sources)
    {
        if (scheduler is LocalScheduler) LeaseScheduler.CancelLostLeases(sources);
        else System.Array.ForEach(sources, source => source.Cancel());
    }

    private void StopObserving()
    {
        lock (gate) (isObserving, observation.Disposable) = (false, null);
    }

    /// <summary>Updates a lease, and hands it out if it is granted and has half of its time left. With less, it needs a renewal.</summary>
    /// <param name="number">Nothing happens if its lease has ended.</param>
    /// <param name="token">0 if the answer of the group has none.</param>
    /// <param name="validUntil">Null if the answer does not extend the lease.</param>
    private void Update(long number, long token, TimeSpan? validUntil)
    {
        Lease? lease;
        lock (gate)
        {
            if (!leases.TryGetValue(number, out lease)) return;
            if (lease.ValidUntil is null || validUntil > lease.ValidUntil) lease.ValidUntil = validUntil;
            if (lease.IsHeld) return;

            lease.Token = Math.Max(lease.Token, token);
            Volatile.Write(ref highestToken, Math.Max(highestToken, token));
            lease.IsHeld = lease.Token > 0 && lease.ValidUntil >= Now + Duration / 2;
            if (!lease.IsHeld) return;
        }

        lease.WaitEnded.TrySetResult(true);
    }

    private void End(IEnumerable<long> numbers, string reason)
    {
        List<Lease> ended = [];
        lock (gate)
        {
            foreach (var number in numbers)
                if (leases.Remove(number, out var lease)) ended.Add(lease);
        }

        CancelLost([.. ended.Where(lease => lease.IsHeld).Select(lease => lease.Lost)]);
        foreach (var lease in ended)
        {
            lease.WaitEnded.TrySetResult(false);
            if (lease.IsHeld) metrics.RecordLost(lease, reason, isRealTime: scheduler is LocalScheduler);
        }
    }

    /// <summary>Runs continuations on a scheduler of Rx. After an <c>await</c> they would wait for the thread pool.</summary>
    private sealed class SchedulerTasks(IScheduler scheduler) : TaskScheduler
    {
        protected override void QueueTask(Task task) => scheduler.Schedule(() => TryExecuteTask(task));

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task>? GetScheduledTasks() => null;
    }
}

/// <summary>The connection of one provider to the group: a remote client, or in tests a simulated node.</summary>
/// <param name="Client">Random, and new for each provider.</param>
/// <param name="Propose">Applies a command at most once.</param>
/// <param name="Grants">The values of <see cref="LockStateMachine.Grants"/> for this client.</param>
internal sealed record LockConnection(
    Guid Client, Func<LockCommand, CancellationToken, Task<LockResult>> Propose, IObservable<Grant[]> Grants);

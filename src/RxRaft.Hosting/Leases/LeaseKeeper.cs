using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>Renews the leases that a process has in one part, and reports a loss before the cluster ends the lease. Thread-safe.</summary>
/// <remarks>After <c>AddLeasePart</c>, inject it with the name of the part as the key. It does not need the thread pool.</remarks>
public sealed class LeaseKeeper : IDisposable
{
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<long, LeaseHandle> handles = [];
    private readonly SerialDisposable timer = new();
    private readonly LeaseConnection connection;
    private readonly IScheduler scheduler;
    private readonly IStopwatch clock;
    private volatile LeaseSchedule schedule;
    private TimeSpan timerDue = TimeSpan.MaxValue;
    private long lastNumber;

    internal LeaseKeeper(LeaseConnection connection, Guid holder, LeaseOptions options, int renewalsPerLifetime, IScheduler scheduler)
    {
        (this.connection, this.scheduler, Holder, Lifetime) = (connection, scheduler, holder, options.Lifetime);
        clock = scheduler.StartStopwatch();
        schedule = LeaseSchedule.Create(options.Lifetime, options.ClockDriftBound, renewalsPerLifetime);
    }

    /// <summary>The random first part of the ids of its leases.</summary>
    public Guid Holder { get; }

    /// <summary>The lifetime that commands must pass to <see cref="LeaseTable.Grant"/>.</summary>
    public TimeSpan Lifetime { get; }

    /// <summary>The highest fencing token of its leases so far, or 0. It shows the cluster if its tokens have gone back.</summary>
    public long SeenToken => schedule.SeenToken;

    internal LeaseSchedule Schedule => schedule;

    /// <summary>Creates a keeper in a process without a host.</summary>
    /// <param name="client">A client of a part that the nodes have added with <c>AddLeasePart</c>.</param>
    /// <param name="stateMachine">That of the part.</param>
    /// <param name="options">The lifetime of the leases.</param>
    /// <param name="scheduler">Runs the renewals. Dispose of it, and of the client, after the keeper.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public static LeaseKeeper Create<TState, TCommand, TResult>(
        RemoteClient<TState, TCommand, TResult> client, ILeaseStateMachine<TState, TCommand, TResult> stateMachine, LeaseOptions options,
        LeaseScheduler scheduler)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(scheduler);
        var connection = LeaseConnection.ForRemote(client, stateMachine, scheduler);
        return new(connection, Guid.NewGuid(), options, stateMachine.RenewalsPerLifetime, scheduler);
    }

    /// <summary>Adds a lease. Its time counts from now, so call this just before you propose the command that grants it.</summary>
    /// <param name="onHeld">Gets the fencing token, at most once: see <see cref="LeaseHandle.Hold"/>.</param>
    /// <param name="onLost">Gets the reason in English, at most once, after <see cref="LeaseHandle.Lost"/> was cancelled.</param>
    /// <exception cref="ObjectDisposedException">The keeper was disposed.</exception>
    /// <remarks>Both run on any thread, also on the one that renews. They must neither block nor throw.</remarks>
    public LeaseHandle Add(Action<long> onHeld, Action<string> onLost)
    {
        ArgumentNullException.ThrowIfNull(onHeld);
        ArgumentNullException.ThrowIfNull(onLost);
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(timer.IsDisposed, this);
            Step(new LeaseInput.Added(++lastNumber));
            return handles[lastNumber] = new(this, new(Holder, lastNumber), onHeld, onLost);
        }
    }

    /// <summary>Loses all leases. They are left to expire, because their holders may still be at work.</summary>
    public void Dispose()
    {
        lock (gate) timer.Dispose();
        Step(new LeaseInput.Ended([.. schedule.Leases.Keys], "its host or provider was disposed"));
    }

    internal void Remove(LeaseHandle handle)
    {
        Step(new LeaseInput.Removed(handle.Id.Number));
        handles.TryRemove(handle.Id.Number, out _);
    }

    internal void EndIfOverdue(LeaseHandle handle)
    {
        if (schedule.Leases.GetValueOrDefault(handle.Id.Number)?.IsOverdue(clock.Elapsed) == true)
            Step(new LeaseInput.Ended([handle.Id.Number], "its time is over, probably because the process was paused"));

        // Another thread may have ended the lease, but not cancelled its token yet.
        lock (gate)
            if (!handle.IsLost) return;
        _ = handle.LostSource.CancelAsync();
    }

    internal Task RenewAsync(long number, CancellationToken cancellationToken)
    {
        if (schedule.Leases.GetValueOrDefault(number) is not { } lease) return Task.CompletedTask;

        // The caller must not continue on the thread that renews.
        var options = scheduler is LocalScheduler ? TaskContinuationOptions.None : TaskContinuationOptions.ExecuteSynchronously;
        return RenewInLogAsync([new(number, lease.Token)], cancellationToken)
            .ContinueWith(static renewal => renewal, CancellationToken.None, options, TaskScheduler.Default)
            .Unwrap()
            .WaitAsync(cancellationToken);
    }

    internal void Step(LeaseInput input)
    {
        LeaseSchedule next;
        lock (gate)
        {
            var now = clock.Elapsed;
            schedule = next = schedule.Step(input, now);
            if (input is LeaseInput.Tick || next.NextTick < timerDue) SetTimer(next.NextTick, now);
            if (next.Effects.IsEmpty) return;

            foreach (var handle in next.Effects.OfType<LeaseEffect.End>().SelectMany(FindHandles)) handle.IsLost = true;
        }

        foreach (var effect in next.Effects) Execute(effect);
    }

    private IEnumerable<LeaseHandle> FindHandles(LeaseEffect.End end) =>
        end.Numbers.Select(number => handles.GetValueOrDefault(number)).OfType<LeaseHandle>();

    private void SetTimer(TimeSpan due, TimeSpan now)
    {
        timerDue = due;
        timer.Disposable = due == TimeSpan.MaxValue ? null : scheduler.Schedule(due - now, OnTimer);
    }

    private void OnTimer()
    {
        var abandoned = handles.Where(handle => handle.Value.IsAbandoned).Select(handle => handle.Key);
        Step(new LeaseInput.Ended([.. abandoned], "its handle was collected as garbage without being disposed"));
        Step(new LeaseInput.Tick());
    }

    private void Execute(LeaseEffect effect)
    {
        switch (effect)
        {
            case LeaseEffect.Renew(var claims): _ = TryRenewAsync(claims); break;
            case LeaseEffect.Hold(var number, var token): handles.GetValueOrDefault(number)?.OnHeld(token); break;
            case LeaseEffect.End end: ReportLoss([.. FindHandles(end)], end.Reason); break;
            default: throw Unreachable.Case(effect);
        }
    }

    private void ReportLoss(LeaseHandle[] lost, string reason)
    {
        // In virtual time the callbacks run at once, because another thread would leave that time.
        var sources = System.Array.ConvertAll(lost, handle => handle.LostSource);
        if (scheduler is LocalScheduler) LostTokens.Cancel(sources);
        else System.Array.ForEach(sources, source => source.Cancel());

        foreach (var handle in lost)
            if (handles.TryRemove(handle.Id.Number, out _)) handle.OnLost(reason);
    }

    private async Task TryRenewAsync(LeaseClaim[] claims)
    {
        var (sent, timeout) = (clock.Elapsed, new CancellationTokenSource());
        using var limit = scheduler.Schedule(schedule.Duration, timeout.Cancel);
        try
        {
            var renewed = await connection.RenewInMemory(new(Holder, new(claims), SeenToken), timeout.Token).ContinueInline();
            Step(new LeaseInput.Renewed(renewed, sent));
            var rest = claims.ExceptBy(renewed, claim => claim.Number).Where(claim => handles.ContainsKey(claim.Number)).ToArray();
            if (rest is not []) await RenewInLogAsync(rest, timeout.Token).ContinueInline();
        }
        catch (Exception)
        {
            Step(new LeaseInput.RenewalFailed());
        }
    }

    private async Task RenewInLogAsync(LeaseClaim[] claims, CancellationToken cancellationToken)
    {
        var proposed = clock.Elapsed;
        var refused = await connection.RenewInLog(new(Holder, new(claims), SeenToken), cancellationToken).ContinueInline();
        Step(new LeaseInput.Ended([.. refused.Select(id => id.Number)], "the cluster has ended it, or was restored"));
        Step(new LeaseInput.Renewed([.. claims.Select(claim => claim.Number)], proposed));
    }
}

using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Renews the leases that a process has in one part, and reports a loss before the cluster ends the lease. Thread-safe.</summary>
/// <remarks>After <c>AddLeasePart</c>, inject it with the name of the part as the key. It does not need the thread pool.</remarks>
[Experimental("RXRAFT002")]
public sealed class LeaseKeeper : IDisposable
{
    private const string RefusedText = "the cluster has ended it, an operator has revoked it, or a backup was restored";

    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<long, LeaseHandle> handles = [];
    private readonly ReducerRunner<LeaseSchedule, LeaseInput, LeaseEffect> runner;
    private readonly LeaseConnection connection;
    private readonly IScheduler scheduler;
    private readonly TimeEnvironment time;
    private readonly IStopwatch clock;
    private long lastNumber;
    private bool isDisposed;

    internal LeaseKeeper(
        LeaseConnection connection, Guid holder, string process, LeaseOptions options, int renewalsPerLifetime, IScheduler scheduler)
    {
        (this.connection, this.scheduler, Holder, Process, Lifetime) = (connection, scheduler, holder, process, options.Lifetime);
        time = TimeEnvironment.Of(scheduler);
        clock = scheduler.StartStopwatch();
        var schedule = LeaseSchedule.Create(options.Lifetime, options.ClockDriftBound, renewalsPerLifetime);
        runner = new(scheduler, () => Now, schedule, CreateTick, Execute);
    }

    /// <summary>The random first part of the ids of its leases.</summary>
    public Guid Holder { get; }

    /// <summary>The host, the program and the process id, as in <c>web-1/Shop/4711</c>. For <see cref="LeaseTable.Grant"/>.</summary>
    public string Process { get; }

    /// <summary>The lifetime that commands must pass to <see cref="LeaseTable.Grant"/>.</summary>
    public TimeSpan Lifetime { get; }

    /// <summary>The highest fencing token of its leases so far, or 0. For <see cref="LeaseTable.FindTokenProblem"/>.</summary>
    public long SeenToken => Schedule.SeenToken;

    /// <summary>Whether a caller may block its thread until the cluster answers. False in virtual time, which has only one.</summary>
    public bool CanBlock => time.HasThreads;

    /// <summary>Calls <see cref="WorkTracker.Hold"/> for a resource; null without a host.</summary>
    internal Func<string, IDisposable?>? Track { get; init; }

    internal LeaseSchedule Schedule => runner.State;

    internal MonotonicTime Now => new(clock.Elapsed);

    /// <summary>Creates a keeper in a process without a host.</summary>
    /// <param name="client">A client of a part that the nodes have added with <c>AddLeasePart</c>.</param>
    /// <param name="stateMachine">That of the part.</param>
    /// <param name="options">The lifetime of the leases.</param>
    /// <param name="scheduler">Runs the renewals. Dispose of it, and of the client, after the keeper.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public static LeaseKeeper Create<TState, TCommand, TResult>(
        RaftClient<TState, TCommand, TResult> client, ILeaseStateMachine<TState, TCommand, TResult> stateMachine, LeaseOptions options,
        LeaseScheduler scheduler)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(scheduler);
        var connection = LeaseConnection.ForRemote(client, stateMachine, scheduler);
        var holder = client.Sender.Pool.Ids.Create();
        return new(connection, holder, SystemProcess.Name, options, stateMachine.RenewalsPerLifetime, scheduler);
    }

    /// <summary>Adds a lease. Its time counts from now, so call this just before you propose the command that grants it.</summary>
    /// <param name="onHeld">Gets the fencing token, at most once: see <see cref="LeaseHandle.Hold"/>.</param>
    /// <param name="onLost">Gets the reason in English, at most once, after <see cref="LeaseHandle.Lost"/> was cancelled.</param>
    /// <param name="resource">What it protects, such as <c>lock invoices</c>. A swarm test targets its holder, unless this is null.</param>
    /// <exception cref="ObjectDisposedException">The keeper was disposed.</exception>
    /// <remarks>Both functions run on any thread, also on the one that renews. They must neither block nor throw.</remarks>
    public LeaseHandle Add(Action<long> onHeld, Action<string> onLost, string? resource = null)
    {
        ArgumentNullException.ThrowIfNull(onHeld);
        ArgumentNullException.ThrowIfNull(onLost);
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            Step(new LeaseInput.Added(++lastNumber));
            return handles[lastNumber] = new(this, new(Holder, lastNumber), onHeld, onLost) { Resource = resource };
        }
    }

    /// <summary>Loses all leases. They are left to expire, because their holders may still be at work.</summary>
    public void Dispose()
    {
        lock (gate) isDisposed = true;
        Step(new LeaseInput.Ended(Schedule.Leases.Keys.ToSeq().Strict(), "its host or provider was disposed"));
        runner.Dispose();
    }

    internal void Remove(LeaseHandle handle)
    {
        Step(new LeaseInput.Removed(handle.Id.Number));
        handles.TryRemove(handle.Id.Number, out _);
        handle.Tracking?.Dispose();
    }

    internal void EndIfOverdue(LeaseHandle handle)
    {
        if (handle.LostSource.IsCancellationRequested) return;

        var lease = Schedule.Leases.Find(handle.Id.Number).Case as LocalLease;
        if (lease?.IsOverdue(Now) == false) return;

        // Also without a lease: the step waits for another thread that is ending it.
        Step(new LeaseInput.Ended(Seq1(handle.Id.Number), "its time is over, probably because the process was paused"));

        // That thread may not have cancelled the token yet.
        if (handle.IsLost) _ = handle.LostSource.CancelAsync();
    }

    internal Task RenewAsync(long number, CancellationToken cancellationToken)
    {
        if (Schedule.Leases.Find(number).Case is not LocalLease lease) return Task.CompletedTask;

        // The caller must not continue on the thread that renews.
        return RenewInLogAsync([new(number, lease.Token)], cancellationToken)
            .ContinueWith(static renewal => renewal, CancellationToken.None, time.CallerContinuation, TaskScheduler.Default)
            .Unwrap()
            .WaitAsync(cancellationToken);
    }

    internal void Step(LeaseInput input) => runner.Step(input);

    private LeaseInput.Tick CreateTick() => new(toSeq(handles.Where(one => one.Value.IsAbandoned).Select(one => one.Key)).Strict());

    /// <remarks>All effects run code that takes other locks, so they are deferred.</remarks>
    private void Execute(LeaseEffect effect)
    {
        switch (effect)
        {
            case LeaseEffect.Renew(var claims): runner.Defer(() => Renew(claims)); break;
            case LeaseEffect.Hold(var number, var token): runner.Defer(() => Hold(number, token)); break;
            case LeaseEffect.End(var numbers, var reason): End(numbers, reason); break;
            default: throw Unreachable.Case(effect);
        }
    }

    private void Hold(long number, long token)
    {
        if (!handles.TryGetValue(number, out var handle)) return;

        if (handle.Resource is { } resource) handle.Tracking = Track?.Invoke(resource);
        handle.OnHeld(token);
    }

    private void Renew(Seq<LeaseClaim> claims)
    {
        foreach (var chunk in claims.Chunk(LeaseTable.LeasesPerCommand)) _ = TryRenewAsync(chunk);
    }

    private void End(Seq<long> numbers, string reason)
    {
        LeaseHandle[] lost = [.. numbers.AsEnumerable().Select(handles.GetValueOrDefault).OfType<LeaseHandle>()];
        foreach (var handle in lost) handle.IsLost = true;
        runner.Defer(() => ReportLoss(lost, reason));
    }

    private void ReportLoss(LeaseHandle[] lost, string reason)
    {
        time.CancelLostTokens(System.Array.ConvertAll(lost, handle => handle.LostSource));
        foreach (var handle in lost)
            if (handles.TryRemove(handle.Id.Number, out _)) handle.OnLost(reason);
    }

    private async Task TryRenewAsync(LeaseClaim[] claims)
    {
        var (sent, timeout) = (Now, new CancellationTokenSource());
        using var limit = scheduler.Schedule(Schedule.Duration, timeout.Cancel);
        try
        {
            var renewed = await connection.RenewInMemory(new(Holder, new(claims), SeenToken), timeout.Token).ContinueInline();
            Step(new LeaseInput.Renewed(renewed.AsSeq(), sent));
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
        var proposed = Now;
        var result = await connection.RenewInLog(new(Holder, new(claims), SeenToken), cancellationToken).ContinueInline();
        var renewed = claims.Select(claim => claim.Number).Except(result.Outdated);
        if (!result.Refused.IsEmpty) Step(new LeaseInput.Ended(toSeq(result.Refused), RefusedText));
        Step(new LeaseInput.Renewed(toSeq(renewed).Strict(), proposed));
        if (!result.Outdated.IsEmpty) Step(new LeaseInput.RenewalFailed());
    }
}

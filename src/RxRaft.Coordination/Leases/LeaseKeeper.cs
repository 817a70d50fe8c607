using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft.Coordination;

/// <summary>Renews this process's lease in one state machine, and reports a loss before the cluster ends it. Thread-safe.</summary>
/// <remarks>
/// After <c>AddLeaseStateMachine</c>, inject the keeper as a keyed service. The key is the name of the state machine. The keeper opens the
/// lease for the first claim, and closes it after about one lifetime without claims. It does not need the thread pool.
/// </remarks>
[Experimental("RXRAFT002")]
public sealed class LeaseKeeper : IDisposable
{
    private readonly ConcurrentDictionary<long, LeaseHandle> handles = [];
    private readonly ReducerRunner<LeaseSchedule, LeaseInput, LeaseEffect> runner;
    private readonly LeaseConnection connection;
    private readonly IScheduler scheduler;
    private readonly TimeEnvironment time;
    private readonly IStopwatch clock;
    private long lastNumber;
    private volatile Exception? openFailure;
    private volatile bool isDisposed;

    internal LeaseKeeper(
        LeaseConnection connection, Guid holder, string process, LeaseOptions options, int renewalsPerLifetime, IScheduler scheduler)
    {
        (this.connection, this.scheduler, Holder, Process, Lifetime) = (connection, scheduler, holder, process, options.Lifetime);
        time = TimeEnvironment.Of(scheduler);
        clock = scheduler.StartStopwatch();
        var schedule = LeaseSchedule.Create(options.Lifetime, options.ClockDriftBound, renewalsPerLifetime);
        runner = new(scheduler, () => Now, schedule, static () => new LeaseInput.Tick(), Perform);
    }

    /// <summary>The random id of this keeper. It is the <see cref="LeaseId.Holder"/> of all its leases and claims.</summary>
    public Guid Holder { get; }

    /// <summary>The host, the program and the process id, as in <c>web-1/Shop/4711</c>.</summary>
    public string Process { get; }

    /// <summary>The time after which the cluster ends the lease if this process stops renewing it.</summary>
    public TimeSpan Lifetime { get; }

    /// <summary>The highest fencing token of the claims so far, or 0. Pass it to <see cref="LeaseTable.FindTokenProblem"/>.</summary>
    public long SeenToken => Schedule.SeenToken;

    /// <summary>Whether a caller may block its thread until the cluster answers. False in virtual time, which has one thread.</summary>
    public bool CanBlock => time.HasThreads;

    /// <summary>Calls <see cref="WorkTracker.Hold"/> for a resource; null outside a simulation.</summary>
    internal Func<string, IDisposable?>? Track { get; init; }

    /// <summary>Whether it keeps its lease until the process ends.</summary>
    internal bool IgnoresDisposal { get; set; }

    internal LeaseSchedule Schedule => runner.State;

    internal MonotonicTime Now => new(clock.Elapsed);

    /// <summary>Creates a keeper in a process without a host.</summary>
    /// <param name="client">A client that has the state machine.</param>
    /// <param name="stateMachine">A state machine that the nodes have added with <c>AddLeaseStateMachine</c>.</param>
    /// <param name="options">The lifetime of the leases.</param>
    /// <param name="scheduler">Runs the renewals. Dispose of the keeper first, and then of the scheduler and the client.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public static LeaseKeeper Create<TState>(
        RaftClient client, LeaseStateMachine<TState> stateMachine, LeaseOptions options, LeaseScheduler scheduler)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(scheduler);
        var connection = LeaseConnection.ForRemote(client.GetClient<TState>(), stateMachine, scheduler);
        var holder = client.Sender.Pool.Ids.Create();
        return new(connection, holder, SystemProcess.Name, options, stateMachine.RenewalsPerLifetime, scheduler);
    }

    /// <summary>Adds a claim. Call this before you propose the command that attaches it to the lease.</summary>
    /// <param name="onHeld">Gets the fencing token, at most once: see <see cref="LeaseHandle.Hold"/>.</param>
    /// <param name="onLost">Gets the reason in English, at most once, after <see cref="LeaseHandle.Lost"/> was cancelled.</param>
    /// <param name="resource">What the claim protects, such as <c>lock invoices</c>. If set, fault injection targets the holder.</param>
    /// <exception cref="ObjectDisposedException">The keeper was disposed.</exception>
    /// <remarks>Both functions run on any thread, also on the one that renews. They must neither block nor throw.</remarks>
    public LeaseHandle Add(Action<long> onHeld, Action<string> onLost, string? resource = null)
    {
        ArgumentNullException.ThrowIfNull(onHeld);
        ArgumentNullException.ThrowIfNull(onLost);
        var number = Interlocked.Add(ref lastNumber, 2);
        var handle = handles[number] = new(this, new(Holder, number), onHeld, onLost) { Resource = resource };
        Step(new LeaseInput.Added(number, NewLease: number - 1));

        // After the step, because a disposal that begins later finds the claim.
        ObjectDisposedException.ThrowIf(isDisposed && handles.TryRemove(number, out _), this);
        return handle;
    }

    /// <summary>Marks all claims as lost. The lease is left to expire, because the holders of the claims may still be working.</summary>
    public void Dispose()
    {
        if (IgnoresDisposal) return;

        isDisposed = true;
        Step(new LeaseInput.Stopped());
        runner.Dispose();
    }

    /// <summary>Keeps a lease without attaching anything to it. Emits when it is held, and then when it is lost.</summary>
    /// <remarks>The subscriber must acknowledge the tokens that the state machine issues to the lease.</remarks>
    internal IObservable<(LeaseHandle Handle, string? LossReason)> Hold() => Observable.Create<(LeaseHandle, string?)>(observer =>
    {
        // Either function may be called before Add has returned.
        var changes = new ReplaySubject<string?>();
        var handle = Add(onHeld: _ => changes.OnNext(null), onLost: changes.OnNext);
        handle.Hold(fencingToken: 0);
        var subscription = changes.TakeUntil(reason => reason is not null).Select(reason => (handle, reason)).Subscribe(observer);
        return new CompositeDisposable(subscription, Disposable.Create(CancelToken), handle, Disposable.Create(handle.ConfirmRelease));

        // Nothing renews the lease for work that is still stopping.
        void CancelToken()
        {
            if (!handle.LostSource.IsCancellationRequested) time.CancelLostTokens([handle.LostSource]);
        }
    });

    /// <summary>Returns what makes a command depend on something that the state machine has granted.</summary>
    /// <param name="resource">As <c>HoldsLease</c> of the state machine reads it.</param>
    internal HeldLease CreateHeldLease(string resource, long token) => new(new(connection.Machine, resource, token), connection.GetCluster);

    internal void Remove(LeaseHandle handle)
    {
        Step(new LeaseInput.Removed(handle.Id.Number));
        handles.TryRemove(handle.Id.Number, out _);
        handle.Tracking?.Dispose();
    }

    internal void EndIfOverdue(LeaseHandle handle)
    {
        if (handle.LostSource.IsCancellationRequested || Schedule.IsValid(handle.Id.Number, Now)) return;

        // Also without a lease: the step waits for another thread that is ending it.
        Step(new LeaseInput.Tick());

        // That thread may not have cancelled the token yet.
        if (handle.IsLost) time.CancelLostTokens([handle.LostSource]);
    }

    internal void Step(LeaseInput input) => runner.Step(input);

    private IObservable<LeaseInput> Perform(LeaseEffect effect) => effect switch
    {
        LeaseEffect.Open(var lease, var seenToken) => Open(new(new(Holder, lease), Lifetime, Process, seenToken)),
        LeaseEffect.Attach(var claim, var lease) => Attach(claim, lease),
        LeaseEffect.Hold(var claim, var token) => Effects<LeaseInput>.Run(() => Hold(claim, token)),
        LeaseEffect.Renew renewal => Renew(renewal, connection.RenewInMemory),
        LeaseEffect.RenewInLog(var renewal, var proposal) =>
            Renew(renewal, connection.Propose).Concat(Observable.Return(new LeaseInput.ProposalEnded(renewal.Lease, proposal))),
        LeaseEffect.Lose(var claims, var reason) => Lose(claims, reason),
        LeaseEffect.Close(var lease) => connection.Propose(new LeaseCommand.Close(new(Holder, lease)), CancellationToken.None)
            .SelectMany(Effects<LeaseInput>.None)
            .Catch(Effects<LeaseInput>.None),       // then it expires
    };

    private IObservable<LeaseInput> Open(LeaseCommand.Open open)
    {
        openFailure = null;
        return connection.Propose(open, CancellationToken.None)
            .Select(LeaseInput (result) => result.Refusal is { } refusal
                ? throw new LeaseRefusedException(refusal)
                : new LeaseInput.Opened(open.Lease.Number))
            .Catch((Exception failure) =>
            {
                openFailure = failure;
                return Observable.Return(new LeaseInput.Ended(open.Lease.Number, failure.Message));
            });
    }

    private IObservable<LeaseInput> Attach(long claim, long lease)
    {
        if (!handles.TryGetValue(claim, out var handle)) return Effects<LeaseInput>.None;

        handle.Lease = new(Holder, lease);
        return Effects<LeaseInput>.Run(() => handle.EndWait(isOpen: true));
    }

    private void Hold(long claim, long token)
    {
        if (!handles.TryGetValue(claim, out var handle)) return;

        if (handle.Resource is { } resource) handle.Tracking = Track?.Invoke(resource);
        if (token > 0) handle.LostSource.Lease = CreateHeldLease($"{handle.Id}", token);
        handle.OnHeld(token);
    }

    private IObservable<LeaseInput> Renew(
        LeaseEffect.Renew renewal, Func<LeaseCommand.Renew, CancellationToken, IObservable<LeaseResult?>> send)
    {
        var (lease, sent, timeout) = (renewal.Lease, Now, new CancellationTokenSource());
        var command = new LeaseCommand.Renew(new(Holder, lease), renewal.KnownToken, renewal.Released, renewal.SeenToken);
        return Observable.Using(() => scheduler.Schedule(Schedule.Duration, timeout.Cancel), _ => send(command, timeout.Token))
            .Select(LeaseInput (result) =>
                result is null ? new LeaseInput.NeedsLog(renewal)
                : result.Refusal is { } refusal ? new LeaseInput.Ended(lease, refusal)
                : new LeaseInput.Renewed(lease, sent, result))
            .Catch(Observable.Return(new LeaseInput.RenewalFailed(lease)));
    }

    private IObservable<LeaseInput> Lose(Seq<long> claims, string reason)
    {
        LeaseHandle[] lost = [.. claims.AsEnumerable().Select(handles.GetValueOrDefault).OfType<LeaseHandle>()];
        foreach (var handle in lost) (handle.IsLost, handle.Failure) = (true, openFailure);
        return Effects<LeaseInput>.Run(() =>
        {
            time.CancelLostTokens(System.Array.ConvertAll(lost, handle => handle.LostSource));
            foreach (var handle in lost)
            {
                if (handles.TryRemove(handle.Id.Number, out _)) handle.OnLost(reason);
                handle.EndWait(isOpen: false);
            }
        });
    }
}

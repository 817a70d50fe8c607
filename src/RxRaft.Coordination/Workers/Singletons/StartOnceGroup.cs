using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>Singleton services that start once in a process. Only the end of that process is known to end their work.</summary>
/// <remarks>
/// So their ownership lasts as long as the process. If the work has to move, the host stops. If the lease is lost, there is no time for
/// that, and the process exits. Thread-safe.
/// </remarks>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The services may use their tokens for ever")]
internal sealed class StartOnceGroup(IServiceProvider provider, string name) : SingletonGroup(provider, name)
{
    private const string LeaseLoss =
        "it has lost its lease. The voters were out of reach, the process was paused, or the lease was revoked";

    /// <summary>A successor waits for this long. Its predecessor needs a moment from the handover to its exit.</summary>
    public static readonly TimeSpan ExitTime = TimeSpan.FromMilliseconds(250);

    /// <summary>A host gets this long beyond its shutdown timeout. Then its process exits, so that the work continues elsewhere.</summary>
    private static readonly TimeSpan DisposalTime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxFlushTime = TimeSpan.FromMilliseconds(100);

    private static readonly HostPhase[] StartPhases = [HostPhase.Starting, HostPhase.Start, HostPhase.Started];

    private readonly Lock gate = new();
    private readonly List<StartOnceService> services = [];
    private readonly TaskCompletionSource startEnded = new(), released = new();
    private readonly LeaseTokenSource leaseLost = new(lease: null);
    private readonly CancellationTokenSource startAborted = new();
    private readonly CompositeDisposable progressTimeouts = [];
    private readonly TimeSpan shutdownTimeout = provider.GetShutdownTimeout();
    private readonly RequestSender connections = provider.GetRequiredService<WorkerRegistration>().Builder.Client!.Get(provider).Sender;
    private readonly bool isTest = provider.GetService<TestProcessMarker>() is not null;

    /// <summary>No other process can take over then. A lost lease, as at a breakpoint, means nothing.</summary>
    private readonly bool hasLocalVoter = provider.GetRequiredService<WorkerRegistration>().Builder.Client!.HasLocalVoter(provider);

    /// <summary>Null in a standby.</summary>
    private volatile WorkContext? run;

    /// <summary>Whether the host or the process is ending. Nothing starts any more, and no further cause is reported.</summary>
    private bool isClosed;

    private bool isExiting;
    private int progressCount;

    public long FencingToken => run?.FencingToken ?? throw new InvalidOperationException(
        "A singleton service is constructed in every replica, and has no fencing token yet: read it in StartAsync or ExecuteAsync");

    public CancellationToken LeaseLost => leaseLost.Token;

    /// <summary>What the commands of the services depend on; null if the services continue after a lost lease.</summary>
    public HeldLease? CommandLease => hasLocalVoter ? null : run?.Lease.ForCommands;

    public bool StopsAtException { get; } = provider.GetRequiredService<IOptions<HostOptions>>().Value
        .BackgroundServiceExceptionBehavior == BackgroundServiceExceptionBehavior.StopHost;

    /// <summary>Whether the services have started here, and their successors must wait for the end of this process.</summary>
    public bool EndsWithProcess => run is not null && MayExit;

    public override IEnumerable<Type> ServiceTypes => services.Select(service => service.Type);

    private bool MayExit => !isTest && !hasLocalVoter;

    private bool HasReturned => startEnded.Task.IsCompleted && services.TrueForAll(service => service.ExecuteTask.IsCompleted);

    /// <summary>Counts the first progress of a service. That of one must not hide the failures of another.</summary>
    public void CountProgress()
    {
        if (Interlocked.Increment(ref progressCount) == services.Count) run?.ReportProgress();
    }

    /// <summary>Stops the host. The cluster counts the failure, so that a series of them gets a backoff and an alarm.</summary>
    public void Fail(string error, Exception failure)
    {
        if (!TryClose()) return;

        run!.Abort(error, failure);
        StopHost($"they have failed with {error}", run.Lease.IsHeld() ? null : failure);
    }

    /// <summary>Prevents the start, or cancels it as a host does that is stopped during its own start.</summary>
    /// <returns>Completes when no service is starting.</returns>
    public Task Close()
    {
        TryClose();
        if (run is null || startEnded.Task.IsCompleted) return Task.CompletedTask;

        CancelElsewhere(startAborted);
        return startEnded.Task;
    }

    /// <summary>Lets a successor start. In a test, that also waits until the services have returned.</summary>
    public Task ReleaseAsync()
    {
        _ = Close();
        if (run is null || hasLocalVoter) return Task.CompletedTask;

        var left = Member!.DisposeAsync().AsTask();
        released.TrySetResult();
        return MayExit || HasReturned ? left : Task.CompletedTask;
    }

    protected override IProxyTarget CreateTarget(SingletonRegistration added)
    {
        services.Add(new(this, added, Services.GetRequiredService<IServiceScopeFactory>()));
        return services[^1];
    }

    protected override IEnumerable<PartitionWork> CreateWork() =>
        [new(RunAsync, OnEnded: _ => { }, services.All(one => one.ProgressTimeout is not null))];

    private async Task RunAsync(WorkContext context, CancellationToken stop)
    {
        if (!hasLocalVoter) await Task.Delay(ExitTime, Process.Time, stop).ConfigureAwait(false);
        if (!context.Lease.IsHeld()) return;

        var isFirst = TryActivate(context);
        leaseLost.Lease = CommandLease;
        using var scope = new LeaseScope(CommandLease);
        if (isFirst && hasLocalVoter) _ = StartAsync();
        if (isFirst && !hasLocalVoter)
            await Workers.Services.TrackAsync(Id with { ExitsOnPurpose = true }, () => OwnAsync(context, stop)).ContinueInline();
        else
            await Task.Delay(Timeout.InfiniteTimeSpan, Process.Time, stop).ConfigureAwait(false);
    }

    private bool TryActivate(WorkContext context)
    {
        lock (gate)
        {
            if (isClosed || run is not null || Lifetime.ApplicationStopping.IsCancellationRequested) return false;
            if (!hasLocalVoter && !Workers.TryKeepThroughShutdown(Member!)) return false;

            run = context;
            if (MayExit) Workers.KeepLeaseUntilExit(connections);
            return true;
        }
    }

    /// <summary>Returns whether the caller is the first to end the host.</summary>
    private bool TryClose()
    {
        lock (gate) return !Interlocked.Exchange(ref isClosed, true) && !Lifetime.ApplicationStopping.IsCancellationRequested;
    }

    private async Task OwnAsync(WorkContext context, CancellationToken stop)
    {
        using var loss = context.Lease.Lost.Register(ExitOrStopHost);
        using var move = stop.Register(() =>
        {
            if (context.Lease.IsHeld() && TryClose()) StopHost(context.GetStopReason()!);
        });
        using var stopping = Lifetime.ApplicationStopping.Register(() => _ = LimitShutdownAsync(() => released.Task.IsCompleted));

        // A test often stops a host, and disposes of it only at its end.
        using var stopped = isTest ? Lifetime.ApplicationStopped.Register(() => _ = ReleaseAsync()) : default;
        using var timeouts = progressTimeouts;

        await StartAsync().ContinueInline();
        await released.Task.ContinueInline();
        if (MayExit) return;        // the process is ending, and with it all that still runs

        await Task.WhenAll(services.Select(service => service.ExecuteTask)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task StartAsync()
    {
        // Never disposed, because a BackgroundService links its stoppingToken to the token of its start.
        var interruption = CancellationTokenSource.CreateLinkedTokenSource(leaseLost.Token, startAborted.Token);
        try
        {
            foreach (var phase in StartPhases)
                foreach (var service in services)
                    await StartAsync(service, phase, interruption.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Fail(failure.GetType().Name, failure);
        }

        startEnded.SetResult();
    }

    private async Task StartAsync(StartOnceService service, HostPhase phase, CancellationToken interruption)
    {
        var workers = Workers.Services;
        if (phase == HostPhase.Start && !hasLocalVoter)
            progressTimeouts.Add(service.Context.RequireProgress(service.ProgressTimeout, workers.Scheduler));

        using var timer = workers.Scheduler.Schedule(SlowStart, () => workers.Threads.Run(() => workers.Logger.StartIsSlow(service.Name)));
        await service.StartAsync(phase, interruption).ConfigureAwait(false);
    }

    /// <remarks>This runs on the thread that has noticed the loss. It needs neither the thread pool nor code of the application.</remarks>
    private void ExitOrStopHost()
    {
        var isFirst = TryClose();
        if (MayExit && !released.Task.IsCompleted) Exit(LeaseLoss);
        else if (isFirst) StopHost("this process has lost its lease");
        CancelElsewhere(leaseLost);
        Workers.Runner.Stop();      // a new lease would start other work, and keep the successor waiting
    }

    private async Task LimitShutdownAsync(Func<bool> hasEnded)
    {
        if (!MayExit || shutdownTimeout == Timeout.InfiniteTimeSpan) return;

        var limit = shutdownTimeout + DisposalTime;
        await Task.Delay(limit, Process.Time).ConfigureAwait(false);
        if (!hasEnded())
            Exit($"it has not ended within {limit} after its host began to stop. Find what blocks the shutdown or keeps the process alive, "
                + "or raise ShutdownTimeout. In a test, call PreventProcessExit");
    }

    private void Exit(string reason)
    {
        if (Interlocked.Exchange(ref isExiting, true)) return;

        var message = $"This process exits, so that its singleton services '{Name}' do not run beside their successor: {reason}";
        var flushTime = Durations.Min(Workers.Services.Leases.Lifetime / 100, MaxFlushTime);
        Process.Exit(message, () => Workers.Services.Logger.ProcessExits(message), flushTime);
    }

    /// <param name="failure">One that the execution has not logged.</param>
    private void StopHost(string reason, Exception? failure = null)
    {
        if (MayExit) Process.EnforceFailureExitCode();
        else if (!isTest) Process.SetFailureExitCode();
        _ = LimitShutdownAsync(hasEnded: () => false);      // no supervisor has asked for this stop, so none would enforce it
        Workers.Services.Threads.Run(() =>
        {
            Workers.Services.Logger.HostStops(failure, Name, reason);
            Lifetime.StopApplication();
        });
    }

    private void CancelElsewhere(CancellationTokenSource source) =>
        Workers.Services.Threads.Run(() => LostTokens.CancelAndIgnoreFailures(source));
}

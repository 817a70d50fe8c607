using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Coordination;

/// <summary>What all members in one process share.</summary>
/// <param name="Scheduler">Runs timers and replies. Neither code of the application nor a logger may run there.</param>
/// <param name="Threads">Runs those. They may block.</param>
internal sealed record WorkerServices(
    IWorkerConnection Cluster, LeaseKeeper Leases, IScheduler Scheduler, ObserverScheduler Threads, ILogger Logger)
{
    private readonly IStopwatch clock = Scheduler.StartStopwatch();

    public MonotonicTime Now => new(clock.Elapsed);

    /// <inheritdoc cref="RaftProcess.MonitorScheduler"/>
    public IScheduler MonitorScheduler { get; init; } = Scheduler;

    /// <summary>Null in a client.</summary>
    public RaftHost? Host { get; init; }

    public required WorkTracker Work { get; init; }

    public required WorkHealthChecks HealthChecks { get; init; }

    public JobTelemetry Jobs { get; init; } = new();

    /// <summary>The number of executions that have failed in this process, for each group that has any.</summary>
    public ConcurrentDictionary<string, long> Failures { get; } = new(StringComparer.Ordinal);

    /// <inheritdoc cref="RequestRetries.RetryRequests"/>
    public IObservable<T> Observe<TArgument, T>(
        RaftQuery<WorkerTable, TArgument, T> query, TArgument argument, Action<Exception>? onFailure = null) =>
        Cluster.Observe(query, argument).RetryRequests(Scheduler, onFailure);

    /// <summary>Calls work of the application that this process owns, and watches its progress.</summary>
    public async Task RunAsync(WorkId work, WorkOptions options, WorkContext context, Func<Task> run)
    {
        using var deadline = context.RequireProgress(options.ProgressTimeout, Scheduler);
        await TrackAsync(work, run).ContinueInline();
    }

    /// <summary>Calls work that should last as long as its ownership. Its progress timeout continues after it has returned.</summary>
    public async Task RunContinuousAsync(WorkId work, WorkOptions options, WorkContext context, Func<Task> run, CancellationToken stop)
    {
        using var deadline = context.RequireProgress(options.ProgressTimeout, Scheduler);
        await TrackAsync(work, run).ContinueInline();
        await context.KeepTimeoutAfterReturnAsync(stop).ContinueInline();
    }

    /// <param name="reason">Why the work starts in this process.</param>
    public ExecutionLog CreateExecutionLog(string group, string work, string reason)
    {
        var log = Logger.CreateExecutionLog(work, reason, Threads.Run);
        return log with
        {
            Failed = (failure, isStopping) =>
            {
                log.Failed(failure, isStopping);
                if (!isStopping) Failures.AddOrUpdate(group, 1, static (_, count) => count + 1);
            },
        };
    }

    public Task TrackAsync(WorkId work, Func<Task> run) => Work.RunAsync(work with { LeaseLifetime = Leases.Lifetime }, run);
}

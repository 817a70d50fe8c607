using System.Diagnostics.Metrics;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>What all members in one process share.</summary>
/// <param name="Scheduler">Runs timers and replies. Neither code of the application nor a logger may run there.</param>
/// <param name="Threads">Runs those. They may block.</param>
internal sealed record WorkerServices(
    IRaftClient<WorkerTable, WorkerCommand, WorkerResult> Client, LeaseKeeper Leases, IScheduler Scheduler, ObserverScheduler Threads,
    ILogger Logger)
{
    /// <summary>Null in a client.</summary>
    public RaftHost? Host { get; init; }

    public required WorkTracker Work { get; init; }

    /// <summary>Counts the runs that have failed; null without metrics.</summary>
    public Counter<long>? Failures { get; init; }

    /// <summary>Runs the work on partitions. It may block for ever, so it must not take the threads that its cancellation needs.</summary>
    public ObserverScheduler WorkThreads => Threads.Handlers;

    /// <summary>Observes a query, and begins again after the rejections that a condition accepts.</summary>
    public IObservable<T> Observe<TArgument, T>(
        RaftQuery<WorkerTable, TArgument, T> query, TArgument argument, Func<RejectionCause, bool> isTemporary) =>
        Client.Observe(query, argument).Select(value => value.Result).RetryWhen(failures => failures.SelectMany(failure =>
            failure is RaftRequestException { Failure: RequestFailure.Rejected, Cause: var cause } && isTemporary(cause)
                ? Observable.Timer(WorkerSchedule.RetryBackoff, Scheduler)
                : Observable.Throw<long>(failure)));

    /// <summary>Calls work of the application that this process owns.</summary>
    public Task RunAsync(WorkId work, Func<Task> run) => Work.RunAsync(work with { LeaseLifetime = Leases.Lifetime }, run);

    public void CountFailure(string group)
    {
        try
        {
            Failures?.Add(1, RaftMetrics.Tag("rxraft.workers.group", group));
        }
        catch (Exception)
        {
            // A listener that fails must not end the process.
        }
    }

    public void Log(Action<ILogger> write) => Threads.Run(() => write(Logger));
}

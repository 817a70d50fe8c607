using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Turns requests to a state machine into observables, and decides their threads, retries and resubscriptions.</summary>
/// <remarks>
/// The cause of a <see cref="RaftRequestException"/> can disappear by itself or with a deployment, so the request is repeated after half a
/// second. Any other failure means that the node or client in this process has ended, and is passed on.
/// </remarks>
[Experimental("RXRAFT002")]
public static class RequestRetries
{
    internal static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>Subscribes again half a second after each <see cref="RaftRequestException"/>, and passes other errors on.</summary>
    /// <param name="requests">A live query, or another request that may be repeated.</param>
    /// <param name="timers">The scheduler for the backoff, such as <see cref="RaftProcess.LeaseScheduler"/>.</param>
    /// <param name="onFailure">Gets each failure before its backoff. If it throws, its exception ends the result.</param>
    /// <exception cref="ArgumentNullException">The requests or the timers are null.</exception>
    public static IObservable<T> RetryRequests<T>(this IObservable<T> requests, IScheduler timers, Action<Exception>? onFailure = null)
    {
        ArgumentNullException.ThrowIfNull(requests);
        ArgumentNullException.ThrowIfNull(timers);
        return requests.RetryWhen(failures => failures.SelectMany(BackOff));

        IObservable<long> BackOff(Exception failure)
        {
            if (!IsTemporary(failure)) return Observable.Throw<long>(failure);

            onFailure?.Invoke(failure);
            return Observable.Timer(RetryBackoff, timers);
        }
    }

    internal static bool IsTemporary(Exception failure) => failure is RaftRequestException or ResultLostException;

    /// <summary>Makes a request for each subscription. Its result arrives on the scheduler, and so needs no thread pool.</summary>
    /// <remarks>The end of a subscription does not cancel its request: a report should arrive also while the host stops.</remarks>
    internal static IObservable<T> Request<T>(Func<Task<T>> request, IScheduler results) => Observable.Create<T>(observer =>
    {
        Send(request).ContinueWith(Deliver, CancellationToken.None, TaskContinuationOptions.HideScheduler, new Adapter(results));
        return Disposable.Empty;

        void Deliver(Task<T> ended)
        {
            if (!ended.IsCompletedSuccessfully)
            {
                observer.OnError(ended.Exception?.InnerException ?? new OperationCanceledException());
                return;
            }

            observer.OnNext(ended.Result);
            observer.OnCompleted();
        }
    });

    private static Task<T> Send<T>(Func<Task<T>> request)
    {
        try
        {
            return request();
        }
        catch (Exception failure)
        {
            return Task.FromException<T>(failure);
        }
    }

    /// <summary>Runs continuations on a scheduler of Rx. After an ordinary <c>await</c> they would wait for the thread pool.</summary>
    private sealed class Adapter(IScheduler scheduler) : TaskScheduler
    {
        protected override void QueueTask(Task task) => scheduler.Schedule(() =>
        {
            TryExecuteTask(task);
            task.GetAwaiter().GetResult();      // an exception of an observer is a defect, and must not vanish in the task
        });

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task>? GetScheduledTasks() => null;
    }
}

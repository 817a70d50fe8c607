using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Runs continuations on a scheduler of Rx. After an ordinary <c>await</c> they would wait for the thread pool.</summary>
internal static class SchedulerTasks
{
    /// <summary>Returns a task with the same outcome, which completes on the scheduler. Await it with <c>ContinueInline</c>.</summary>
    public static Task<T> CompleteOn<T>(this Task<T> task, IScheduler scheduler) => task
        .ContinueWith(static ended => ended, CancellationToken.None, TaskContinuationOptions.HideScheduler, new Adapter(scheduler))
        .Unwrap();

    private sealed class Adapter(IScheduler scheduler) : TaskScheduler
    {
        protected override void QueueTask(Task task) => scheduler.Schedule(() => TryExecuteTask(task));

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task>? GetScheduledTasks() => null;
    }
}

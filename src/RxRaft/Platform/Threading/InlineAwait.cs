using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>An awaiter whose continuation runs synchronously on the thread that completes the task.</summary>
/// <remarks>
/// In virtual time this keeps everything on one thread. An ordinary await would continue on the thread pool if the current thread has a
/// synchronization context, as those of test runners do.
/// </remarks>
internal readonly struct InlineAwait(Task task) : INotifyCompletion
{
    public bool IsCompleted => task.IsCompleted;

    public InlineAwait GetAwaiter() => this;

    public void GetResult() => task.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation)
    {
        // An ordinary awaiter would use the thread pool if the task has completed just now, and that pool may be blocked.
        if (task.CreationOptions.HasFlag(TaskCreationOptions.RunContinuationsAsynchronously))
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);        // the same effect at a lower cost
        else
            task.ContinueWith(
                static (_, state) => ((Action)state!)(), continuation,
                CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }
}

/// <inheritdoc cref="InlineAwait"/>
internal readonly struct InlineAwait<T>(Task<T> task) : INotifyCompletion
{
    public bool IsCompleted => task.IsCompleted;

    public InlineAwait<T> GetAwaiter() => this;

    public T GetResult() => task.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation) => new InlineAwait(task).OnCompleted(continuation);
}

/// <summary>Creates <see cref="InlineAwait"/>: <c>await task.ContinueInline()</c>.</summary>
internal static class InlineAwaitExtensions
{
    public static InlineAwait ContinueInline(this Task task) => new(task);

    public static InlineAwait<T> ContinueInline<T>(this Task<T> task) => new(task);

    /// <summary>Only for async iterators. Unlike a task, they run such a continuation inline also in a synchronization context.</summary>
    public static ConfiguredCancelableAsyncEnumerable<T> ContinueInline<T>(this IAsyncEnumerable<T> iterator) =>
        iterator.ConfigureAwait(false);
}

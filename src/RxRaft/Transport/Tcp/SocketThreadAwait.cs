using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Lets code on a <see cref="SocketThread"/> continue there after a task that another thread completes.</summary>
/// <remarks>
/// The thread is the synchronization context only while the continuation is registered. With a permanent context, .NET would move every
/// <c>ConfigureAwait(false)</c> to the thread pool, also those within <c>SslStream</c>.
/// </remarks>
internal static class SocketThreadAwait
{
    public static Awaiter ContinueOn(this Task task, SynchronizationContext thread) => new(task.GetAwaiter(), thread);

    public static Awaiter<T> ContinueOn<T>(this Task<T> task, SynchronizationContext thread) => new ValueTask<T>(task).ContinueOn(thread);

    public static Awaiter<T> ContinueOn<T>(this ValueTask<T> task, SynchronizationContext thread) => new(task.GetAwaiter(), thread);

    private static void Register<TAwaiter>(TAwaiter awaiter, Action continuation, SynchronizationContext thread)
        where TAwaiter : ICriticalNotifyCompletion
    {
        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(thread);
        awaiter.UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(previous);
    }

    public readonly struct Awaiter(TaskAwaiter inner, SynchronizationContext thread) : INotifyCompletion
    {
        public bool IsCompleted => inner.IsCompleted;

        public Awaiter GetAwaiter() => this;

        public void GetResult() => inner.GetResult();

        public void OnCompleted(Action continuation) => Register(inner, continuation, thread);
    }

    public readonly struct Awaiter<T>(ValueTaskAwaiter<T> inner, SynchronizationContext thread) : INotifyCompletion
    {
        public bool IsCompleted => inner.IsCompleted;

        public Awaiter<T> GetAwaiter() => this;

        public T GetResult() => inner.GetResult();

        public void OnCompleted(Action continuation) => Register(inner, continuation, thread);
    }
}

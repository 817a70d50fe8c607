using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Lets code on a <see cref="SocketThread"/> continue there, or in another context, after a task of any thread.</summary>
/// <remarks>
/// The thread is the synchronization context only while the continuation is registered. With a permanent context, .NET would move every
/// <c>ConfigureAwait(false)</c> to the thread pool, also those within <c>SslStream</c>.
/// </remarks>
internal static class SocketThreadAwait
{
    public static Awaiter ContinueOn(this Task task, SynchronizationContext context) => new(task.GetAwaiter(), context);

    public static Awaiter<T> ContinueOn<T>(this Task<T> task, SynchronizationContext context) => new ValueTask<T>(task).ContinueOn(context);

    public static Awaiter<T> ContinueOn<T>(this ValueTask<T> task, SynchronizationContext context) => new(task.GetAwaiter(), context);

    private static void Register<TAwaiter>(TAwaiter awaiter, Action continuation, SynchronizationContext context)
        where TAwaiter : ICriticalNotifyCompletion
    {
        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(context);
        awaiter.UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(previous);
    }

    public readonly struct Awaiter(TaskAwaiter inner, SynchronizationContext context) : INotifyCompletion
    {
        public bool IsCompleted => inner.IsCompleted;

        public Awaiter GetAwaiter() => this;

        public void GetResult() => inner.GetResult();

        public void OnCompleted(Action continuation) => Register(inner, continuation, context);
    }

    public readonly struct Awaiter<T>(ValueTaskAwaiter<T> inner, SynchronizationContext context) : INotifyCompletion
    {
        public bool IsCompleted => inner.IsCompleted;

        public Awaiter<T> GetAwaiter() => this;

        public T GetResult() => inner.GetResult();

        public void OnCompleted(Action continuation) => Register(inner, continuation, context);
    }
}

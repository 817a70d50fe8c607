using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>One user's share of an <see cref="EventLoop"/>. The first 32 users with one name each get a thread.</summary>
/// <remarks>
/// With two threads for each of 900 clients, a process on two cores lost its leases without any fault. Each garbage collection
/// must stop and scan all threads.
/// </remarks>
internal sealed class SharedLoop : LocalScheduler, IEventLoop
{
    /// <summary>The maximum number of threads for one name.</summary>
    public const int MaxThreads = 32;

    private static readonly Lock Gate = new();

    /// <summary>For each name, the loops with the numbers of their users.</summary>
    private static readonly Dictionary<string, Dictionary<EventLoop, int>> Users = [];

    private readonly string name;
    private readonly Action<Exception>? onFailure;
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool isDisposed;

    /// <param name="name">The kind of the user.</param>
    /// <param name="create">Creates a loop, while this kind has few. Its exceptions reach the caller.</param>
    /// <param name="onFailure">Gets the exceptions of this user's work. Without it they end the process.</param>
    public SharedLoop(string name, Func<EventLoop> create, Action<Exception>? onFailure = null)
    {
        (this.name, this.onFailure) = (name, onFailure);
        lock (Gate)
        {
            var loops = Users.GetValueOrDefault(name) ?? [];
            Loop = loops.Count < MaxThreads ? create() : loops.MinBy(loop => loop.Value).Key;
            loops[Loop] = loops.GetValueOrDefault(Loop) + 1;
            Users[name] = loops;
        }
    }

    /// <summary>The loop itself. Give it only actions that call <see cref="Run"/>.</summary>
    public EventLoop Loop { get; }

    public MonotonicTime Time => Loop.Time;

    /// <remarks>A loop that ends drops its work, and so may never set <see cref="ended"/>.</remarks>
    public Task Completion => Task.WhenAny(ended.Task, Loop.Completion);

    public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        isDisposed ? Disposable.Empty : Loop.Schedule(state, dueTime, (_, current) => Invoke(current, action));

    /// <summary>Runs an action of this user, unless the share has ended. Call it on the loop.</summary>
    public void Run(Action action) => Invoke(action, static (_, work) =>
    {
        work();
        return Disposable.Empty;
    });

    /// <summary>Drops this user's work. The thread ends with its last user.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, true)) return;

        if (Release() == 0) Loop.Dispose();
        else Loop.Schedule(ended.SetResult);
    }

    /// <returns>The number of users that the loop still has.</returns>
    private int Release()
    {
        lock (Gate)
        {
            var loops = Users[name];
            var remaining = --loops[Loop];
            if (remaining == 0) loops.Remove(Loop);
            if (loops.Count == 0) Users.Remove(name);
            return remaining;
        }
    }

    private IDisposable Invoke<TState>(TState state, Func<IScheduler, TState, IDisposable> action)
    {
        try
        {
            return isDisposed ? Disposable.Empty : action(this, state);
        }
        catch (Exception failure) when (onFailure is not null)
        {
            onFailure(failure);
            return Disposable.Empty;
        }
    }
}

using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>Runs the observers of users outside the node. Thread-safe.</summary>
internal abstract class ObserverScheduler
{
    /// <summary>Whether the node continues while an observer runs. Only then can an observer be slow, and skip values.</summary>
    public abstract bool IsConcurrent { get; }

    /// <summary>A timer that outlives the nodes, so that observers still learn that their node has stopped. For quick actions.</summary>
    public abstract IScheduler Timer { get; }

    /// <summary>A coarse clock in milliseconds, which tells whether an observer is slow.</summary>
    public virtual long TickCount => Environment.TickCount64;

    /// <summary>Runs code that may block for ever. It must not take the threads that its own cancellation needs.</summary>
    public virtual ObserverScheduler Handlers => this;

    /// <summary>Says why the process has no room for more work; null if it has. A simulation must not depend on its machine.</summary>
    public virtual string? FindShortage(Headroom headroom) => null;

    /// <summary>Runs an action as soon as possible. It needs no thread pool, and waits only briefly for actions that block.</summary>
    /// <param name="action">Must not throw.</param>
    public abstract void Run(Action action);

    /// <summary>Runs an action a few milliseconds later, together with others, so that one wake-up of a thread serves them all.</summary>
    /// <inheritdoc cref="Run"/>
    public virtual void RunAfterPause(Action action) => Run(action);

    /// <summary>Returns a scheduler on the same threads, for large bursts of work. See <see cref="FairScheduler"/>.</summary>
    public ObserverScheduler CreateFairShare() => IsConcurrent ? new FairScheduler(this) : this;

    /// <summary>Marks work of the node, until the result is disposed. No action starts on the calling thread within that work.</summary>
    public virtual NodeScope EnterNode() => default;

    /// <summary>Work of the node. See <see cref="EnterNode"/>.</summary>
    public readonly struct NodeScope(Action? exit) : IDisposable
    {
        public void Dispose() => exit?.Invoke();
    }
}

using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs observers on the node's only thread, as soon as the node's current work has returned.</summary>
/// <remarks>
/// For virtual time and the browser. The node's scheduler cannot do this at the same virtual instant: <c>TestScheduler</c> runs an action
/// that is due at once one tick later, and nothing at all after a test has stopped advancing it.
/// </remarks>
internal sealed class ObserverTrampoline : ObserverScheduler
{
    private readonly Lock gate = new();         // a user may subscribe, or stop the node, on another thread
    private readonly Queue<Action> actions = new();
    private readonly Action exitNode;
    private int depth;

    public ObserverTrampoline(IScheduler timer) => (Timer, exitNode) = (timer, ExitNode);

    public override IScheduler Timer { get; }

    public override bool IsConcurrent => false;

    public override void Run(Action action)
    {
        lock (gate) actions.Enqueue(action);
        RunWaitingActions();
    }

    public override NodeScope EnterNode()
    {
        lock (gate) depth++;
        return new(exitNode);
    }

    /// <summary>Returns a scheduler whose actions count as work of the node.</summary>
    public IScheduler MarkAsNode(IScheduler scheduler) => new NodeScheduler(this, scheduler);

    private void ExitNode()
    {
        lock (gate)
        {
            depth--;
            if (actions.Count == 0) return;
        }

        RunWaitingActions();
    }

    private void RunWaitingActions()
    {
        while (TakeAction() is { } action) action();
    }

    private Action? TakeAction()
    {
        lock (gate) return depth == 0 && actions.TryDequeue(out var action) ? action : null;
    }

    private sealed class NodeScheduler(ObserverTrampoline observers, IScheduler inner) : IVirtualScheduler
    {
        public DateTimeOffset Now => inner.Now;

        public IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action) =>
            inner.Schedule(state, Wrap(action));

        public IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
            inner.Schedule(state, dueTime, Wrap(action));

        public IDisposable Schedule<TState>(TState state, DateTimeOffset dueTime, Func<IScheduler, TState, IDisposable> action) =>
            inner.Schedule(state, dueTime, Wrap(action));

        private Func<IScheduler, TState, IDisposable> Wrap<TState>(Func<IScheduler, TState, IDisposable> action) => (_, state) =>
        {
            using var scope = observers.EnterNode();
            return action(this, state);
        };
    }
}

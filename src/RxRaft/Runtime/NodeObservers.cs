using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Publishes the steps of a node, and protects the node and its observers from an observer that throws.</summary>
/// <param name="transitions">Replays the latest step. It is never disposed, because observers may subscribe after the stop.</param>
/// <param name="report">Gives the node an input. Called from any thread, also within a step.</param>
internal sealed class NodeObservers(ReplaySubject<Transition> transitions, Action<Input> report)
{
    /// <summary>The latest step and every later one. An observer that throws halts the node, unless it has a <see cref="Guard"/>.</summary>
    public IObservable<Transition> Transitions => transitions.WithExceptionSafeCompletion();

    /// <summary>The states after these steps. Completes also when the node halts.</summary>
    public IObservable<NodeState> States => Transitions.Select(transition => transition.State).Catch(Observable.Empty<NodeState>());

    /// <summary>The term in which the node holds its lease, or none. Ends with the node, because a stopped node holds no lease.</summary>
    public IObservable<Option<Term>> ObserveLease(Func<MonotonicTime> now, IScheduler timers) =>
        transitions.ObserveLease(now, timers).TakeUntil(transitions.LastOrDefaultAsync());

    /// <summary>Unsubscribes an observer that throws when it gets a value, and reports the exception to the node.</summary>
    public IObservable<T> Guard<T>(IObservable<T> source, [CallerMemberName] string name = "") =>
        Observable.Create<T>(observer => source.Subscribe(
            value =>
            {
                try
                {
                    observer.OnNext(value);
                }
                catch (Exception failure)       // Observable.Create has disposed the subscription
                {
                    report(new Input.ObserverFailed(name, failure.ToString()));
                }
            },
            observer.OnError, observer.OnCompleted));

    public void OnStep(Transition transition) => transitions.OnNext(transition);

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void OnStopped(Exception? reason)
    {
        if (reason is null) transitions.OnCompleted();
        else transitions.OnError(reason);
    }
}

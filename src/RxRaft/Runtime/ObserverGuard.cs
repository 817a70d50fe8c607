using System.Reactive.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Protects a node and its observers from an observer that throws.</summary>
internal static class ObserverGuard
{
    /// <summary>Unsubscribes an observer that throws when it gets a value, and reports the exception to the node.</summary>
    public static IObservable<T> Guard<T>(this IObservable<T> source, NodeRuntime runtime, [CallerMemberName] string name = "") =>
        Observable.Create<T>(observer => source.Subscribe(
            value =>
            {
                try
                {
                    observer.OnNext(value);
                }
                catch (Exception failure)       // Observable.Create has disposed the subscription
                {
                    runtime.Report(new Input.ObserverFailed(name, failure.ToString()));
                }
            },
            observer.OnError, observer.OnCompleted));
}

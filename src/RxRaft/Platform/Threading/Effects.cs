using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Effects for a <see cref="ReducerRunner{TState, TInput, TEffect}"/> that have no result.</summary>
internal static class Effects<TInput>
{
    public static IObservable<TInput> None => Observable.Empty<TInput>();

    /// <summary>Runs an action when the lock of the runner is free again.</summary>
    public static IObservable<TInput> Run(Action action) => new ActionEffect(action);

    /// <remarks>An operator of Rx would run the action within a trampoline, and so delay what the code of users subscribes to.</remarks>
    private sealed class ActionEffect(Action action) : IObservable<TInput>
    {
        public IDisposable Subscribe(IObserver<TInput> observer)
        {
            action();
            observer.OnCompleted();
            return Disposable.Empty;
        }
    }
}

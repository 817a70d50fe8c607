using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Wakes observations when a number has grown, which it reads once after each entry. Thread-safe.</summary>
/// <remarks>Thousands of observations may share its token. A subject would copy all its observers for each that comes or goes.</remarks>
internal sealed class ChangeSignal(FeedSignal entries, Func<long> getRevision)
{
    private readonly Lock gate = new();
    private CancellationToken next = new(canceled: true);

    /// <summary>Returns an observable that completes at the first change after this call.</summary>
    public IObservable<Unit> ObserveNext() => Observable.Never<Unit>().TakeUntil(GetNext());

    /// <summary>Like <see cref="ObserveNext()"/>, but passes the changes after which a function still returns the same object.</summary>
    public IObservable<Unit> ObserveNext(Func<object?> getSource)
    {
        var first = GetNext();
        var source = getSource();
        return Observable.Create<Unit>(observer =>
        {
            var subscription = new MultipleAssignmentDisposable();
            WaitFor(first);
            return subscription;

            void WaitFor(CancellationToken change) =>
                subscription.Disposable = Disposable.Create(change.UnsafeRegister(_ => OnChange(), null), wait => wait.Unregister());

            void OnChange()
            {
                var following = GetNext();
                if (source is null || getSource() != source) observer.OnCompleted();
                else WaitFor(following);
            }
        });
    }

    private CancellationToken GetNext()
    {
        lock (gate)
        {
            if (next.IsCancellationRequested)
            {
                var changed = new CancellationTokenSource();
                next = changed.Token;
                CancelAtChange(changed, getRevision());
            }

            return next;
        }
    }

    private void CancelAtChange(CancellationTokenSource changed, long revision)
    {
        var version = entries.Version;
        if (getRevision() == revision) entries.Wait(version, () => CancelAtChange(changed, revision));
        else changed.Cancel();
    }
}

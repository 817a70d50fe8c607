using System.Reactive;
using System.Reactive.Linq;

namespace RxRaft.Client;

/// <summary>Wakes observations when a number has grown, which it reads once after each entry. Thread-safe.</summary>
/// <remarks>Thousands of observations may share its token. A subject would copy all its observers for each that comes or goes.</remarks>
internal sealed class ChangeSignal(FeedSignal entries, Func<long> getRevision)
{
    private readonly Lock gate = new();
    private CancellationToken next = new(canceled: true);

    /// <summary>Returns an observable that completes at the first change after this call.</summary>
    public IObservable<Unit> ObserveNext()
    {
        lock (gate)
        {
            if (next.IsCancellationRequested)
            {
                var changed = new CancellationTokenSource();
                next = changed.Token;
                CancelAtChange(changed, getRevision());
            }

            return Observable.Never<Unit>().TakeUntil(next);
        }
    }

    private void CancelAtChange(CancellationTokenSource changed, long revision)
    {
        var version = entries.Version;
        if (getRevision() == revision) entries.Wait(version, () => CancelAtChange(changed, revision));
        else changed.Cancel();
    }
}

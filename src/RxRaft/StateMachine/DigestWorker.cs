using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Computes the digests with which nodes compare their states, in the background.</summary>
/// <param name="scheduler">Computes the digests while commands are being applied.</param>
internal sealed class DigestWorker(IScheduler scheduler)
{
    /// <summary>The state that waits for its digest. A newer one replaces it, so that slow digests do not form a queue.</summary>
    private IStateCopy[]? queuedState;

    /// <summary>Queues a state.</summary>
    /// <returns>Emits the digest of the latest queued state. None if an earlier result will do that.</returns>
    public Option<IObservable<Input>> Enqueue(IStateCopy[] state)
    {
        var isScheduled = Interlocked.Exchange(ref queuedState, state) is not null;
        return isScheduled ? None : Some(Observable.Defer(ComputeDigest).StartOn(scheduler));
    }

    private IObservable<Input> ComputeDigest()
    {
        var copies = Interlocked.Exchange(ref queuedState, null)!;
        try
        {
            var (schema, value) = copies.Select(copy => copy.ComputeDigest())
                .Aggregate((all, next) => (StableHash.Add(all.Schema, next.Schema), StableHash.Add(all.Value, next.Value)));
            return Observable.Return(new Input.DigestComputed(new(copies[0].LastApplied, schema, value)));
        }
        catch (Exception failure)
        {
            // All nodes would halt at the same entry. The next snapshot runs the same code, and ends the alarm if it succeeds.
            var problem = $"The state cannot be compared with a snapshot or another node: {ApplyReports.Describe(failure)}";
            return Observable.Return(new Input.AlarmChanged(AlarmKind.SnapshotFailed, problem));
        }
    }
}

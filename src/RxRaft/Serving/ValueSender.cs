using System.Linq;
using System.Reactive.Linq;
using System.Security.Cryptography;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Sends the changing result of one query to a remote client.</summary>
/// <remarks>It reads the state only when the connection can send. So a slow client skips values, and needs no queue at the node.</remarks>
internal sealed class ValueSender(IRequestHandler handler, Query query, ReplyTarget target, IEventLoop loop)
{
    private ObservationPace pace = new(MonotonicTime.Zero);

    /// <summary>Sends values until the subscription is disposed of, or the query fails.</summary>
    public IDisposable Start(Func<Reply> readLatest, Action onEnded) => Observable.Defer(OfferSlotAndAwaitChange)
        .Repeat()
        .Select(slot => (Slot: slot, Reply: readLatest()))
        .DistinctUntilChanged(next => Hash(next.Reply))
        .TakeUntil(next => next.Reply.Value is null)
        .Subscribe(next => next.Slot.Fill(next.Reply), onEnded);

    /// <summary>A hash is kept instead of the last value, which may be as large as a frame.</summary>
    private static string? Hash(Reply reply) => reply.Value is { } value ? Convert.ToHexString(SHA256.HashData(value.Value_.Span)) : null;

    private static IObservable<ReplySlot> WaitFor<T>(IObservable<T> end) => end.IgnoreElements().Select(_ => new ReplySlot());

    private IObservable<ReplySlot> OfferSlotAndAwaitChange()
    {
        var (change, start) = (handler.ObserveNextChange(query), loop.Time);
        return target.ObserveNextSlot()
            .Concat(Observable.Defer(() => Pause(start)))
            .Concat(WaitFor(change));
    }

    private IObservable<ReplySlot> Pause(MonotonicTime start)
    {
        var now = loop.Time;
        pace = pace.AfterValue(now - start, now);
        return pace.GetPause(now) is { Ticks: > 0 } pause ? WaitFor(Observable.Timer(pause, loop)) : Observable.Empty<ReplySlot>();
    }
}

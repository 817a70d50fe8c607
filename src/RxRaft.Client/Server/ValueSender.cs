using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Security.Cryptography;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Sends the changing result of one query to a remote client.</summary>
/// <remarks>It reads the state only when the connection can send. So a slow client skips values, and needs no queue at the node.</remarks>
internal sealed class ValueSender(IRequestHandler handler, ReplyTarget target, IEventLoop loop)
{
    private ObservationPace pace = new(MonotonicTime.Zero);

    /// <summary>Sends values until the result is disposed of, or a reply is no value.</summary>
    public IDisposable Start(Func<Reply> readLatest, Action onEnded) => Observable.Defer(TakeTurnAndAwaitChange)
        .Repeat()
        .Select(turn => (Turn: turn, Reply: readLatest()))
        .DistinctUntilChanged(next => Hash(next.Reply))
        .TakeUntil(next => next.Reply.Value is null)
        .Subscribe(next => next.Turn.Reply = next.Reply, onEnded);

    /// <summary>Stands for a value, each of which could fill a frame.</summary>
    private static string? Hash(Reply reply) => reply.Value is { } value ? Convert.ToHexString(SHA256.HashData(value.Value_.Span)) : null;

    private static IObservable<Turn> WaitFor<T>(IObservable<T> end) => end.IgnoreElements().Select(_ => new Turn());

    private IObservable<Turn> TakeTurnAndAwaitChange()
    {
        var (change, start) = (handler.NextState, loop.Time);
        return TakeTurn().Concat(Observable.Defer(() => Pause(start))).Concat(WaitFor(change));
    }

    private IObservable<Turn> TakeTurn() => Observable.Create<Turn>(observer =>
    {
        target.Send(() =>
        {
            var turn = new Turn();
            observer.OnNext(turn);
            observer.OnCompleted();
            return turn.Reply;
        });
        return Disposable.Empty;
    });

    private IObservable<Turn> Pause(MonotonicTime start)
    {
        var now = loop.Time;
        pace = pace.AfterValue(now - start, now);
        return pace.GetPause(now) is { Ticks: > 0 } pause ? WaitFor(Observable.Timer(pause, loop)) : Observable.Empty<Turn>();
    }

    /// <summary>The moment at which the connection can take one reply.</summary>
    private sealed class Turn
    {
        public Reply? Reply { get; set; }
    }
}

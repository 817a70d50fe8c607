using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Threading;

namespace RxRaft;

/// <summary>Turns what a reader finds into items, for a subscriber in the process of the node.</summary>
internal sealed class LocalSubscription<TState> : IDisposable
{
    private readonly FeedReader<TState> reader;
    private readonly bool allowReset;
    private volatile bool isDisposed;

    private LocalSubscription(NodeFeed<TState> feed, FeedPosition? after, bool allowReset, Func<BoundFilter<TState>>? bindFilter)
    {
        reader = new(feed, after, bindFilter?.Invoke());
        this.allowReset = allowReset;
    }

    /// <summary>The observers must not throw: see <see cref="ObserverGuard"/>.</summary>
    public static IObservable<FeedItem<TState>> Observe(
        NodeFeed<TState> feed, FeedPosition? after, bool allowReset, Func<BoundFilter<TState>>? bindFilter) =>
        Observable.Create<FeedItem<TState>>(observer =>
        {
            try
            {
                var subscription = new LocalSubscription<TState>(feed, after, allowReset, bindFilter);
                feed.Observers.Run(() => subscription.Deliver(observer));
                return subscription;
            }
            catch (RaftRequestException refusal)
            {
                observer.OnError(refusal);
                return Disposable.Empty;
            }
        });

    public static async IAsyncEnumerable<FeedItem<TState>> Enumerate(
        NodeFeed<TState> feed, FeedPosition? after, bool allowReset,
        Func<BoundFilter<TState>>? bindFilter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var subscription = new LocalSubscription<TState>(feed, after, allowReset, bindFilter);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (subscription.TryRead(out var item))
            {
                if (item is not null) yield return item;
                continue;
            }

            if (subscription.reader.Cursor.End is { Value: { } reason }) ExceptionDispatchInfo.Throw(reason);
            if (subscription.reader.Cursor.End is not null) yield break;

            await subscription.reader.Cursor.WaitAsync(cancellationToken).ContinueInline();
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        reader.Dispose();
    }

    private void Deliver(IObserver<FeedItem<TState>> observer)
    {
        try
        {
            while (!isDisposed && TryRead(out var item))
                if (item is not null) observer.OnNext(item);
        }
        catch (Exception failure)
        {
            observer.OnError(failure);
            return;
        }

        if (isDisposed) return;

        if (reader.Cursor.End is null) reader.Cursor.Wait(() => Deliver(observer));
        else observer.OnEnded(reader.Cursor.End.Value);
    }

    /// <param name="item">Null if there was only something that the subscriber does not get.</param>
    /// <returns>False if the subscriber must wait.</returns>
    private bool TryRead(out FeedItem<TState>? item)
    {
        var after = reader.Cursor.Position;
        var page = reader.ReadPage();
        item = page?.Item switch
        {
            FeedItem<TState>.Reset { Cause: not ResetCause.Start } reset when !allowReset =>
                throw FeedItem<TState>.Reset.CreateError(after, reset.Cause),
            FeedItem<TState>.Reset reset => reset with { State = reader.SelectState(reset) },
            null when reader.HasCommand => TakeCommand(),
            var caughtUp => caughtUp,
        };
        return page is not null;
    }

    private FeedItem<TState>.Applied? TakeCommand()
    {
        var next = reader.PeekCommand();
        reader.TakeCommand();
        return next is not var (position, command) ? null : new()
        {
            Position = position,
            Command = reader.Decode(position, command.Bytes),
            Result = command.Result.Value,
            WallClock = new(command.UtcTicks, TimeSpan.Zero),
        };
    }
}

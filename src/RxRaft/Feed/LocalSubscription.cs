using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Turns the pages of a cursor into items, for a subscriber in the process of the node.</summary>
internal sealed class LocalSubscription<TState, TCommand, TResult> : IDisposable
{
    private readonly FeedCursor<TState, TCommand, TResult> cursor;
    private readonly NodeFeed<TState, TCommand, TResult> feed;
    private readonly bool allowReset;
    private FeedPage<TState, TCommand, TResult>? page;
    private int nextCommand;
    private volatile bool isDisposed;

    private LocalSubscription(NodeFeed<TState, TCommand, TResult> feed, FeedPosition? after, bool allowReset)
    {
        cursor = new(feed, after);
        this.feed = feed;
        this.allowReset = allowReset;
    }

    /// <summary>The observers must not throw: see <see cref="ObserverGuard"/>.</summary>
    public static IObservable<FeedItem<TState, TCommand, TResult>> Observe(
        NodeFeed<TState, TCommand, TResult> feed, FeedPosition? after, bool allowReset) =>
        Observable.Create<FeedItem<TState, TCommand, TResult>>(observer =>
        {
            try
            {
                var subscription = new LocalSubscription<TState, TCommand, TResult>(feed, after, allowReset);
                feed.Observers.Run(() => subscription.Deliver(observer));
                return subscription;
            }
            catch (RaftRequestException refusal)
            {
                observer.OnError(refusal);
                return Disposable.Empty;
            }
        });

    public static async IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> Enumerate(
        NodeFeed<TState, TCommand, TResult> feed, FeedPosition? after, bool allowReset,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var subscription = new LocalSubscription<TState, TCommand, TResult>(feed, after, allowReset);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (subscription.ReadItem() is { } item)
            {
                yield return item;
                continue;
            }

            if (subscription.cursor.End is { Value: { } reason }) ExceptionDispatchInfo.Throw(reason);
            if (subscription.cursor.End is not null) yield break;

            var readable = new TaskCompletionSource();
            using var cancellation = cancellationToken.UnsafeRegister(_ => readable.TrySetResult(), state: null);
            subscription.cursor.Wait(() => readable.TrySetResult());
            await readable.Task.ContinueInline();
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        cursor.Dispose();
    }

    private void Deliver(IObserver<FeedItem<TState, TCommand, TResult>> observer)
    {
        try
        {
            while (!isDisposed && ReadItem() is { } item) observer.OnNext(item);
        }
        catch (Exception failure)
        {
            observer.OnError(failure);
            return;
        }

        if (isDisposed) return;

        if (cursor.End is null) cursor.Wait(() => Deliver(observer));
        else if (cursor.End.Value is { } reason) observer.OnError(reason);
        else observer.OnCompleted();
    }

    /// <returns>Null if the subscriber must wait.</returns>
    private FeedItem<TState, TCommand, TResult>? ReadItem()
    {
        while (page is null || nextCommand == page.Commands.Count)
        {
            var after = cursor.Position;
            var next = cursor.Read();
            page = next?.Item is null ? next : null;        // a state must not stay in memory
            nextCommand = 0;
            if (next?.Item is FeedItem<TState, TCommand, TResult>.Reset { Cause: not ResetCause.Start } reset && !allowReset)
                throw FeedItem<TState, TCommand, TResult>.Reset.CreateError(after, reset.Cause);
            if (page is null) return next?.Item;
        }

        var (index, bytes, result) = page.Commands[nextCommand++];
        var position = page.Position with { Index = index };
        return new FeedItem<TState, TCommand, TResult>.Applied(position, feed.Decode(position, bytes), result);
    }
}

using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Reads the change feed for a client's subscribers. Each moves between the nodes with its own position. Thread-safe.</summary>
internal sealed class RemoteFeed<TState>(RequestSender sender, IStateMachine<TState> stateMachine)
{
    private readonly RecentValues<FeedItem<TState>> decoded = new(Limits.Default.FeedLimit);
    private int subscriptionCount;

    /// <inheritdoc cref="ReadAsync"/>
    /// <remarks>Observers that block would fill the thread pool, and so delay the code that awaits commands.</remarks>
    public IObservable<FeedItem<TState>> Observe(Query? filter, FeedPosition? after, bool allowReset) =>
        Observable.Create<FeedItem<TState>>(observer =>
        {
            var subscriber = new Subscriber(this, sender, filter, after, allowReset);
            subscriber.Inbox.Wait(() => Deliver(subscriber, observer));
            return subscriber;
        }).Guard(failure => sender.ReportObserverFailure($"{nameof(RaftClient)}.ObserveFeed", failure));

    /// <summary>Returns the items after a position, until the client is disposed.</summary>
    public async IAsyncEnumerable<FeedItem<TState>> ReadAsync(
        Query? filter, FeedPosition? after, bool allowReset, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var subscriber = new Subscriber(this, sender, filter, after, allowReset);
        using var cancellation = cancellationToken.Register(subscriber.Inbox.Close);
        while (!subscriber.Inbox.IsClosed)
        {
            while (subscriber.ReadItem() is { } item) yield return item;

            var readable = new TaskCompletionSource();
            subscriber.Inbox.Wait(readable.SetResult);
            await readable.Task.ContinueInline();
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    private static void Deliver(Subscriber subscriber, IObserver<FeedItem<TState>> observer)
    {
        try
        {
            while (subscriber.ReadItem() is { } item) observer.OnNext(item);
        }
        catch (Exception failure)
        {
            observer.OnError(failure);
            return;
        }

        if (subscriber.Inbox.IsClosed) observer.OnCompleted();
        else subscriber.Inbox.Wait(() => Deliver(subscriber, observer));
    }

    private void Resume(Action subscriber)
    {
        if (Volatile.Read(ref subscriptionCount) > FeedSignal.MaxImmediateWaiters) sender.Network.Workers.RunAfterPause(subscriber);
        else sender.Network.Workers.Run(subscriber);
    }

    private IEnumerable<FeedItem<TState>> Decode(FeedMessage message, ReadOnlyMemory<byte> data)
    {
        var position = message.Position.ToFeedPosition();
        return message.KindCase switch
        {
            FeedMessage.KindOneofCase.Changes => DecodeChanges(data, position),
            FeedMessage.KindOneofCase.CaughtUp => [new FeedItem<TState>.CaughtUp { Position = position }],
            FeedMessage.KindOneofCase.Reset =>
            [
                new FeedItem<TState>.Reset
                {
                    Position = position,
                    State = Read(stateMachine.StateSerializer, data, "the state"),
                    Cause = (ResetCause)message.Reset,
                },
            ],
            _ => throw new RaftRequestException(
                RequestFailure.Unknown, "The node has sent an item that this client does not know: update RxRaft"),
        };
    }

    private IEnumerable<FeedItem<TState>> DecodeChanges(ReadOnlyMemory<byte> data, FeedPosition last)
    {
        while (!data.IsEmpty)
        {
            var change = ChangeRecord.Read(data);
            data = data[change.Length..];
            yield return DecodeOnce(change, last with { Index = change.Index });
        }
    }

    /// <summary>Gives the same item to all subscriptions of this client that keep up.</summary>
    private FeedItem<TState> DecodeOnce(in ChangeRecord change, FeedPosition position)
    {
        if (Volatile.Read(ref subscriptionCount) == 1) return Decode(change, position);
        if (decoded.TryGet(position, out var item)) return item;

        // A copy, because the item may keep its bytes, and with them those of a whole message.
        var copy = change with { Command = change.Command.ToArray(), Result = change.Result.ToArray() };
        return decoded.Add(position, Decode(copy, position));
    }

    private FeedItem<TState> Decode(in ChangeRecord change, FeedPosition position)
    {
        var command = Read(stateMachine.CommandSerializer, change.Command, "a command");
        var (result, problem) = ReadResult(change);
        return new FeedItem<TState>.Applied
        {
            Position = position,
            Command = command,
            Result = result,
            MissingResultReason = problem,
            WallClock = new(change.UtcTicks, TimeSpan.Zero),
        };
    }

    private (object? Result, string? Problem) ReadResult(in ChangeRecord change)
    {
        if (change.IsResultLost) return (null, Encoding.UTF8.GetString(change.Result.Span));

        try
        {
            return (stateMachine.ResultSerializer.ReadAnswer(change.Result).Value, null);
        }
        catch (Exception failure)
        {
            return (null, sender.DescribeUnreadable("the result", failure));
        }
    }

    /// <summary>Fails the subscription for a value that it cannot read: to skip it would be a gap.</summary>
    private T Read<T>(ISerializer<T> serializer, ReadOnlyMemory<byte> bytes, string subject)
    {
        try
        {
            return serializer.ReadAnswer(bytes);
        }
        catch (Exception failure)
        {
            throw new RaftRequestException(
                new RequestOutcome.Rejected(RejectionCause.QueryFailed, sender.DescribeUnreadable(subject, failure)));
        }
    }

    /// <summary>The end of a subscription at which the application reads. One thread at a time.</summary>
    private sealed class Subscriber : IDisposable
    {
        private readonly RemoteFeed<TState> feed;
        private readonly RequestSender sender;
        private readonly FeedReceiver receiver;
        private readonly CancellationTokenRegistration clientClosed;
        private IEnumerator<FeedItem<TState>>? items;

        public Subscriber(RemoteFeed<TState> feed, RequestSender sender, Query? filter, FeedPosition? after, bool allowReset)
        {
            (this.feed, this.sender, Inbox) = (feed, sender, new(feed.Resume));
            receiver = new(sender, filter, after, Inbox, (position, cause) =>
                allowReset || cause == ResetCause.Start ? null : FeedItem<TState>.Reset.CreateError(position, cause));
            clientClosed = sender.Closed.Register(Inbox.Close);
            Interlocked.Increment(ref feed.subscriptionCount);
            try
            {
                FeedAdmission.CheckProcess(sender.Network.FindShortage);
                Loop.Schedule(receiver.Start);
            }
            catch (RaftRequestException refusal)
            {
                Inbox.Fail(refusal);
            }
        }

        public FeedInbox Inbox { get; }

        private IEventLoop Loop => sender.Pool.Loop;

        /// <returns>Null if the subscriber must wait, or the inbox is closed.</returns>
        public FeedItem<TState>? ReadItem()
        {
            while (!Inbox.IsClosed)
            {
                if (items?.MoveNext() == true) return items.Current;

                items = Inbox.Take() is { } next ? Open(next).GetEnumerator() : null;
                if (items is null) break;
            }

            return null;
        }

        public void Dispose()
        {
            Interlocked.Decrement(ref feed.subscriptionCount);
            clientClosed.Unregister();
            Inbox.Close();
            Loop.Schedule(receiver.Dispose);
        }

        private IEnumerable<FeedItem<TState>> Open(ArrivedMessage arrived)
        {
            Loop.Schedule(receiver.OnMessageRead);
            sender.CheckIdentity(arrived.Message.Position.ClusterIdentity);

            // A CaughtUp item that has waited for a slow subscriber no longer proves anything.
            var isStale = arrived.Message.CaughtUp is not null && Loop.Time - arrived.ArrivedAt >= FeedConfirmations.Interval;
            return isStale ? [] : feed.Decode(arrived.Message, arrived.JoinParts());
        }
    }
}

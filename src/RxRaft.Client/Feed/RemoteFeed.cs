using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Reads the feed for the subscribers of a client. Each moves between the nodes with its own position. Thread-safe.</summary>
internal sealed class RemoteFeed<TState, TCommand, TResult>(RequestSender sender, IStateMachine<TState, TCommand, TResult> stateMachine)
{
    private readonly RecentValues<FeedItem<TState, TCommand, TResult>> decoded = new(Limits.Default.FeedLimit);
    private int subscriptionCount;

    /// <inheritdoc cref="ReadAsync"/>
    /// <remarks>Observers that block would fill the thread pool, and so delay the code that awaits commands.</remarks>
    public IObservable<FeedItem<TState, TCommand, TResult>> Observe(Query? filter, FeedPosition? after, bool allowReset) =>
        Observable.Create<FeedItem<TState, TCommand, TResult>>(async (observer, unsubscribed) =>
        {
            await new ThreadSwitch(Resume);     // or an early message could keep a slow observer within Subscribe
            await foreach (var items in ReadMessagesAsync(filter, after, allowReset, unsubscribed).ConfigureAwait(false))
            {
                if (Thread.CurrentThread.IsThreadPoolThread) await new ThreadSwitch(Resume);
                foreach (var item in items) observer.OnNext(item);
            }
        }).Guard($"{nameof(RemoteClient)}.Changes");

    /// <summary>Returns the items after a position, until the client is disposed.</summary>
    public async IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadAsync(
        Query? filter, FeedPosition? after, bool allowReset, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var items in ReadMessagesAsync(filter, after, allowReset, cancellationToken).ConfigureAwait(false))
            foreach (var item in items) yield return item;
    }

    /// <summary>Returns the items of each message. Read them all before the next message.</summary>
    private async IAsyncEnumerable<IEnumerable<FeedItem<TState, TCommand, TResult>>> ReadMessagesAsync(
        Query? filter, FeedPosition? after, bool allowReset, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        FeedAdmission.CheckProcess();
        Interlocked.Increment(ref subscriptionCount);
        using var counted = Disposable.Create(() => Interlocked.Decrement(ref subscriptionCount));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, sender.Closed);
        var router = new FeedRouter(sender.Pool);
        var position = after;
        for (var failures = 1; !stop.IsCancellationRequested; failures++)
        {
            if (router.Choose() is not var (connection, reset))
            {
                sender.Pool.ThrowIfNeverServed();
                await sender.Pause(RequestTimeouts.Never, failures, stop.Token).ConfigureAwait(false);
                continue;
            }

            if (reset is { } cause && !allowReset) throw FeedItem<TState, TCommand, TResult>.Reset.CreateError(position, cause);

            var request = new Subscription { After = position?.ToWire(), Filter = filter, AcceptsReset = reset is not null };
            using var receiver = new FeedReceiver(connection, sender.Pool.Thread, request, sender.MaxFeedSilence, Resume);
            using var stopped = stop.Token.Register(receiver.End);
            using var closed = connection.Closed.Register(receiver.End);
            using var replaced = router.Route.Replaced.Register(receiver.End);
            while (!stop.IsCancellationRequested && !receiver.IsFinished)
            {
                if (receiver.Read() is not var (message, data))
                {
                    await receiver.Next;
                    continue;
                }

                sender.CheckIdentity(message.Position.ClusterIdentity);
                if (message is { HasReset: true, Reset: not (int)ResetCause.Start } && !allowReset)
                    throw FeedItem<TState, TCommand, TResult>.Reset.CreateError(position, (ResetCause)message.Reset);

                yield return Decode(message, data, stop.Token);
                position = message.Position.ToFeedPosition();
                router.OnProgress(connection);
                failures = 0;
            }

            if (receiver.LastReply is { Rejected: { } refusal }) router.OnRejected(connection, refusal.ToOutcome());
            if (receiver.LastReply is { HasResetRequired: true } reply) router.OnResetRequired(connection, (ResetCause)reply.ResetRequired);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    private void Resume(Action subscriber)
    {
        if (Volatile.Read(ref subscriptionCount) > FeedSignal.MaxImmediateWaiters) ObserverThreads.Instance.RunAfterPause(subscriber);
        else ObserverThreads.Instance.Run(subscriber);
    }

    private IEnumerable<FeedItem<TState, TCommand, TResult>> Decode(FeedMessage message, ReadOnlyMemory<byte> data, CancellationToken stop)
    {
        var position = message.Position.ToFeedPosition();
        return message.KindCase switch
        {
            FeedMessage.KindOneofCase.Changes => DecodeChanges(data, position, stop),
            FeedMessage.KindOneofCase.CaughtUp => [new FeedItem<TState, TCommand, TResult>.CaughtUp(position)],
            FeedMessage.KindOneofCase.Reset =>
            [
                new FeedItem<TState, TCommand, TResult>.Reset(
                    position, Read(stateMachine.StateSerializer, data, "the state"), (ResetCause)message.Reset),
            ],
            _ => throw new RaftRequestException(
                new RequestOutcome.Unknown(), "The node has sent an item that this client does not know: update RxRaft.Client"),
        };
    }

    private IEnumerable<FeedItem<TState, TCommand, TResult>> DecodeChanges(
        ReadOnlyMemory<byte> data, FeedPosition last, CancellationToken stop)
    {
        while (!data.IsEmpty && !stop.IsCancellationRequested)
        {
            var change = ChangeRecord.Read(data);
            data = data[change.Length..];
            yield return DecodeOnce(change, last with { Index = change.Index });
        }
    }

    /// <summary>Gives the same item to all subscriptions of this client that keep up.</summary>
    private FeedItem<TState, TCommand, TResult> DecodeOnce(in ChangeRecord change, FeedPosition position)
    {
        if (Volatile.Read(ref subscriptionCount) == 1) return Decode(change, position);
        if (decoded.TryGet(position, out var item)) return item;

        // A copy, because the item may keep its bytes, and with them those of a whole message.
        var copy = change with { Command = change.Command.ToArray(), Result = change.Result.ToArray() };
        return decoded.Add(position, Decode(copy, position));
    }

    private FeedItem<TState, TCommand, TResult> Decode(in ChangeRecord change, FeedPosition position)
    {
        var command = Read(stateMachine.CommandSerializer, change.Command, "a command");
        if (change.IsResultLost) return WithoutResult(Encoding.UTF8.GetString(change.Result.Span));

        try
        {
            var result = stateMachine.ResultSerializer.ReadAnswer(change.Result);
            return new FeedItem<TState, TCommand, TResult>.Applied(position, command, result);
        }
        catch (Exception failure)
        {
            return WithoutResult(sender.DescribeUnreadable("the result", failure));
        }

        FeedItem<TState, TCommand, TResult> WithoutResult(string reason) =>
            new FeedItem<TState, TCommand, TResult>.Applied(position, command, default!) { MissingResultReason = reason };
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
}

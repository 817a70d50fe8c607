using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Reads the feed for the subscribers of a client. Each moves between the nodes with its own position. Thread-safe.</summary>
internal sealed class RemoteFeed<TState, TCommand, TResult>(RequestSender sender, IStateMachine<TState, TCommand, TResult> stateMachine)
{
    /// <inheritdoc cref="ReadAsync"/>
    public IObservable<FeedItem<TState, TCommand, TResult>> Observe(Query? filter, FeedPosition? after, bool allowReset) =>
        Observable.Create<FeedItem<TState, TCommand, TResult>>(async (observer, unsubscribed) =>
        {
            await foreach (var item in ReadAsync(filter, after, allowReset, unsubscribed).ConfigureAwait(false)) observer.OnNext(item);
        }).Guard($"{nameof(RemoteClient)}.Changes");

    /// <summary>Returns the items after a position, until the client is disposed.</summary>
    public async IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadAsync(
        Query? filter, FeedPosition? after, bool allowReset, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, sender.Closed);
        var router = new FeedRouter(sender.Pool);
        var position = after;
        for (var failures = 1; !stop.IsCancellationRequested; failures++)
        {
            if (router.Choose() is not var (connection, reset))
            {
                await sender.Pause(RequestTimeouts.Never, failures, stop.Token).ConfigureAwait(false);
                continue;
            }

            if (reset is { } cause && !allowReset) throw FeedItem<TState, TCommand, TResult>.Reset.CreateError(position, cause);

            var request = new Subscription { After = position?.ToWire(), Filter = filter, AcceptsReset = reset is not null };
            using var receiver = new FeedReceiver(connection, sender.Pool.Thread, request, sender.MaxFeedSilence);
            using var stopped = stop.Token.Register(receiver.End);
            using var closed = connection.Closed.Register(receiver.End);
            using var replaced = router.Route.Replaced.Register(receiver.End);
            while (!stop.IsCancellationRequested && await receiver.ReadAsync().ConfigureAwait(false) is { } message)
            {
                sender.CheckClusterIdentity?.Invoke(message.Position.ClusterIdentity);
                if (message.Reset is { Cause: not (int)ResetCause.Start } && !allowReset)
                    throw FeedItem<TState, TCommand, TResult>.Reset.CreateError(position, (ResetCause)message.Reset.Cause);

                foreach (var item in Decode(message).TakeWhile(_ => !stop.IsCancellationRequested)) yield return item;
                position = message.Position.ToFeedPosition();
                router.OnProgress(connection);
                failures = 0;
            }

            if (receiver.LastReply is { Rejected: { } refusal }) throw new RaftRequestException(refusal.ToOutcome());
            if (receiver.LastReply is { HasResetRequired: true } reply) router.OnResetRequired(connection, (ResetCause)reply.ResetRequired);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    private IEnumerable<FeedItem<TState, TCommand, TResult>> Decode(FeedMessage message)
    {
        var position = message.Position.ToFeedPosition();
        return message.KindCase switch
        {
            FeedMessage.KindOneofCase.Changes => message.Changes.Items.Select(change => Decode(change, position)),
            FeedMessage.KindOneofCase.CaughtUp => [new FeedItem<TState, TCommand, TResult>.CaughtUp(position)],
            FeedMessage.KindOneofCase.Reset =>
            [
                new FeedItem<TState, TCommand, TResult>.Reset(
                    position, Read(stateMachine.StateSerializer, message.Reset.State, "the state"), (ResetCause)message.Reset.Cause),
            ],
            _ => throw new RaftRequestException(
                new RequestOutcome.Unknown(), "The node has sent an item that this client does not know: update RxRaft.Client"),
        };
    }

    private FeedItem<TState, TCommand, TResult> Decode(Change change, FeedPosition last)
    {
        var position = last with { Index = new(change.Index) };
        var command = Read(stateMachine.CommandSerializer, change.Command, "a command");
        if (change.HasResultLost) return WithoutResult(change.ResultLost);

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
    private T Read<T>(ISerializer<T> serializer, ByteString bytes, string subject)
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

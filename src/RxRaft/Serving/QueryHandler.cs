using System.Buffers;
using System.Reactive;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>Answers the reads, observations and subscriptions of remote clients. Thread-safe.</summary>
internal sealed class QueryHandler<TState, TCommand, TResult>(
    RaftNode<TState, TCommand, TResult> node, ServedMachine<TState, TCommand, TResult> machine)
{
    private readonly FeedSource<TState, TCommand, TResult> feed = new(
        node.Feed, node.StateMachine.StateSerializer,
        new(node.StateMachine.ResultSerializer, machine.MaxFrameBytes, node.State.Options.Limits.FeedLimit), machine.MaxFrameBytes);

    private RaftQuery<TState, TState> WholeState => LazyInitializer.EnsureInitialized(
        ref field, () => new(state => state) { ResultSerializer = node.StateMachine.StateSerializer });

    private SharedRead FirstRead => field ??= new(ConfirmObserversAsync, node.Feed.Observers);

    /// <inheritdoc cref="IRequestHandler.ReadAsync"/>
    public async Task<Func<Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken)
    {
        var outcome = await ConfirmReads(count, cancellationToken).ContinueInline();
        return query => Bind(query, client).Match(
            readLatest => outcome.HasResult ? readLatest() : machine.CreateFailure(outcome), Rejections.ToReply);
    }

    public Func<Reply> ReadStale(Query query, ClientVersion client) =>
        Bind(query, client).Match(readLatest => readLatest, rejected => rejected.ToReply);

    /// <inheritdoc cref="IRequestHandler.Observe"/>
    public Either<Rejected, IDisposable> Observe(Query query, ClientVersion client, ValueOutput output)
    {
        if (machine.FindTooOld(client) is { } tooOld) return tooOld;

        var isWholeState = query.Name is "";
        var argument = isWholeState ? default : query.Argument.Memory;
        return (isWholeState ? WholeState : node.Queries.Find(new(query.Name, argument))).Bind(offered =>
        {
            var sender = new ValueSender<TState, TCommand, TResult>(machine, offered.Name, client, output);
            var subscription = new QuerySubscription(argument, sender) { MaxFrameBytes = machine.MaxFrameBytes, Share = output.Share };
            return node.LiveQueries.Subscribe(offered, subscription, FirstRead);
        });
    }

    /// <inheritdoc cref="IRequestHandler.Subscribe"/>
    public Either<Rejected, IFeedSender> Subscribe(Subscription request, ClientVersion client, FeedOutput output)
    {
        if (machine.FindTooOld(client) is { } tooOld) return tooOld;

        return request.Filter is { } query ? node.Queries.BindFilter(new(query.Name, query.Argument.Memory)).Bind(Start) : Start(null);

        Either<Rejected, IFeedSender> Start(BoundFilter<TState, TCommand, TResult>? filter)
        {
            try
            {
                return new FeedSender<TState, TCommand, TResult>(feed, output, request, filter, () => machine.FindRejection(client));
            }
            catch (RaftRequestException failure) when (failure.Rejection is { } noRoom)
            {
                return noRoom;
            }
        }
    }

    /// <summary>Makes one linearizable read. After it, every state of this node is recent enough for all earlier requests.</summary>
    private Task<RequestOutcome<bool>> ConfirmReads(int count, CancellationToken cancellationToken)
    {
        var sample = node.Telemetry?.ReadLatency?.Start(count);
        var read = machine.TryReadAsync(cancellationToken);
        sample?.StopAfter(read);
        return read;
    }

    private async Task<Notification<Unit>> ConfirmObserversAsync(int count)
    {
        var outcome = await ConfirmReads(count, CancellationToken.None).ContinueInline();
        return outcome.HasResult
            ? Notification.CreateOnNext(Unit.Default)
            : Notification.CreateOnError<Unit>(new UnconfirmedReadException(outcome));
    }

    /// <summary>Returns a function that answers the query from the latest state. An empty name means the whole state.</summary>
    private Either<Rejected, Func<Reply>> Bind(Query query, ClientVersion client)
    {
        if (machine.FindTooOld(client) is { } tooOld) return tooOld;

        var name = query.Name;
        return name is ""
            ? CreateReader(WholeState.BindWriter(default, node.Queries.Serializers))
            : node.Queries.BindQuery(new(name, query.Argument.Memory)).Map(CreateReader);

        Func<Reply> CreateReader(Action<object?, IBufferWriter<byte>> write) => () => ReadLatest(name, write, client);
    }

    private Reply ReadLatest(string name, Action<object?, IBufferWriter<byte>> write, ClientVersion client)
    {
        var (index, state) = node.LatestState;
        if (index == LogIndex.Zero) return new() { Retry = $"{node.Id} has applied nothing since its start" };
        if (machine.FindRejection(client) is { } rejected) return rejected.ToReply();

        return machine.AnswerQuery(name, index, () =>
        {
            var buffer = SerializationBuffer.Rent(machine.MaxFrameBytes);
            write(state, buffer);
            return buffer.Complete();
        });
    }
}

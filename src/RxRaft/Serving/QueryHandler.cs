using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>Answers the reads, observations and subscriptions of remote clients. Thread-safe.</summary>
internal sealed class QueryHandler<TState, TCommand, TResult>(
    RaftNode<TState, TCommand, TResult> node, ServedMachine<TState, TCommand, TResult> machine)
{
    private readonly ChangeSignal nextEntry = new(node.Feed.Signal, () => node.Feed.Signal.Version);

    private readonly Dictionary<string, ChangeSignal> nextRevisions = node.Queries.Offered
        .Where(query => query.GetRevision is not null)
        .ToDictionary(query => query.Name, query => new ChangeSignal(node.Feed.Signal, () => query.GetRevision!(node.LatestState.State)));

    private readonly FeedSource<TState, TCommand, TResult> feed = new(
        node.Feed, node.StateMachine.StateSerializer,
        new(node.StateMachine.ResultSerializer, machine.MaxFrameBytes, node.State.Options.Limits.FeedLimit), machine.MaxFrameBytes);

    public IObservable<Unit> ObserveNextChange(Query query)
    {
        var signal = nextRevisions.GetValueOrDefault(query.Name, nextEntry);
        return node.Queries.Find(query.Name)?.BindSource(query.Argument.Memory) is { } getSource
            ? signal.ObserveNext(() => getSource(node.LatestState.State))
            : signal.ObserveNext();
    }

    /// <inheritdoc cref="IRequestHandler.ReadAsync"/>
    public async Task<Func<Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken)
    {
        var outcome = await ConfirmReads(count, cancellationToken).ContinueInline();
        return query => Bind(query, client).Match(
            readLatest => outcome.HasResult ? readLatest() : machine.CreateFailure(outcome), Rejections.ToReply);
    }

    public Func<Reply> ReadStale(Query query, ClientVersion client) =>
        Bind(query, client).Match(readLatest => readLatest, rejected => rejected.ToReply);

    public async Task<Func<Reply>> ObserveAsync(Query query, ClientVersion client, CancellationToken cancellationToken)
    {
        var bound = Bind(query, client);
        if (bound.Case is not Func<Reply> readLatest) return ((Rejected)bound).ToReply;

        var outcome = await ConfirmReads(count: 1, cancellationToken).ContinueInline();
        return outcome is RequestOutcome<bool>.Applied ? readLatest : () => machine.CreateFailure(outcome);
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

    /// <summary>Returns a function that answers the query from the latest state. An empty name means the whole state.</summary>
    private Either<Rejected, Func<Reply>> Bind(Query query, ClientVersion client)
    {
        if (machine.FindTooOld(client) is { } tooOld) return tooOld;

        var name = query.Name;
        return name.Length == 0 ? CreateReader(WriteState) : node.Queries.BindQuery(new(name, query.Argument.Memory)).Map(CreateReader);

        Func<Reply> CreateReader(Action<object?, IBufferWriter<byte>> write) => () => ReadLatest(name, write, client);
    }

    private void WriteState(object? state, IBufferWriter<byte> to) => node.StateMachine.StateSerializer.Serialize((TState)state!, to);

    private Reply ReadLatest(string name, Action<object?, IBufferWriter<byte>> write, ClientVersion client)
    {
        var (index, state) = node.LatestState;
        if (index == LogIndex.Zero) return new() { Retry = $"{node.Id} has applied nothing since its start" };

        // Only now, because the level may rise while a query is observed.
        if (machine.FindRejection(client) is { } rejected) return rejected.ToReply();
        try
        {
            var buffer = SerializationBuffer.Rent(machine.MaxFrameBytes);
            write(state, buffer);
            return machine.CreateValue(index, UnsafeByteOperations.UnsafeWrap(buffer.Complete()));
        }
        catch (Exception failure)
        {
            return node.Queries.DescribeFailure(name, failure).ToReply();
        }
    }
}

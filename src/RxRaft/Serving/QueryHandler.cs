using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Reactive;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>Answers the reads, observations and subscriptions of remote clients. Thread-safe.</summary>
internal sealed class QueryHandler<TState>(StateMachineNode<TState> node, ServedMachine<TState> machine)
{
    private readonly FeedSource<TState> feed = new(
        node.Feed, node.StateMachine,
        new(node.StateMachine.ResultSerializer, machine.MaxFrameBytes, node.State.Options.Limits.FeedLimit), machine.MaxFrameBytes);

    private RaftQuery<TState, TState> WholeState =>
        LazyInitializer.EnsureInitialized(ref field, () => RaftQuery.ForWholeState(node.StateMachine.StateSerializer));

    private SharedRead SharedRead => field ??= new(ConfirmObserversAsync, node.Feed.Observers);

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

        var found = IsWholeState(query)
            ? new QuerySubscription[] { new(WholeState, argument: default) }
            : node.Queries.FindAll(GetCalls(query));
        return found.Bind(subscriptions =>
        {
            var sender = new ValueSender<TState>(machine, subscriptions, isView: query.View is not null, client, output);
            var view = new LiveView(subscriptions, sender) { MaxFrameBytes = machine.MaxFrameBytes };
            return node.LiveQueries.Subscribe(view, output.Share, SharedRead).Map(IDisposable (observation) => observation);
        });
    }

    /// <inheritdoc cref="IRequestHandler.Subscribe"/>
    public Either<Rejected, IFeedSender> Subscribe(Subscription request, ClientVersion client, FeedOutput output)
    {
        if (machine.FindTooOld(client) is { } tooOld) return tooOld;

        return request.Filter is { } query ? node.Queries.BindFilter(new(query.Name, query.Argument.Memory)).Bind(Start) : Start(null);

        Either<Rejected, IFeedSender> Start(BoundFilter<TState>? filter)
        {
            try
            {
                return new FeedSender<TState>(feed, output, request, filter, () => machine.FindRejection(client))
                {
                    SendsPlainJson = !client.ReadsExactJson,
                };
            }
            catch (RaftRequestException failure) when (failure.Rejection is { } noRoom)
            {
                return noRoom;
            }
        }
    }

    private static bool IsWholeState(Query query) => query is { Name: "", View: null };

    private static QueryCall[] GetCalls(Query query) => query.View is { } view ? [.. view.Queries.Select(ToCall)] : [ToCall(query)];

    private static QueryCall ToCall(Query query) => new(query.Name, query.Argument.Memory) { TakesRows = query.TakesRows };

    /// <summary>Makes one linearizable read. After it, every state of this node is recent enough for all earlier requests.</summary>
    private Task<RequestOutcome<bool>> ConfirmReads(int count, CancellationToken cancellationToken)
    {
        return node.Telemetry?.MeasureReads(count, Start, static outcome => outcome.HasResult) ?? Start();

        Task<RequestOutcome<bool>> Start() => machine.TryReadAsync(cancellationToken);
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

        var calls = GetCalls(query);
        var writers = new List<(RaftQuery, Action<object?, IBufferWriter<byte>>)>(calls.Length);
        foreach (var call in calls)
        {
            var bound = IsWholeState(query) ? WholeState.BindWriter(default, node.Queries.Serializers) : node.Queries.BindQuery(call);
            if (bound.Case is not Action<object?, IBufferWriter<byte>> write) return (Rejected)bound;

            writers.Add((IsWholeState(query) ? WholeState : (RaftQuery)node.Queries.Find(call), write));
        }

        return new Func<Reply>(() => ReadLatest(writers, isView: query.View is not null, client));
    }

    private Reply ReadLatest(
        List<(RaftQuery Query, Action<object?, IBufferWriter<byte>> Write)> queries, bool isView, ClientVersion client)
    {
        if (node.TrustedState is not var (index, state))
            return new() { Retry = $"{node.Id} has applied nothing since its start, or its state has not passed a check" };
        if (machine.FindRejection(client) is { } rejected) return rejected.ToReply();

        var reply = new ResultsReply(machine.CreateValue(index, ByteString.Empty), isView);
        for (var position = 0; position < queries.Count; position++)
        {
            try
            {
                var buffer = SerializationBuffer.Rent(machine.MaxFrameBytes);
                queries[position].Write(state, buffer);
                var result = machine.AdaptResult(queries[position].Query, buffer.Complete(), client);
                if (!reply.TryAdd(position, result, machine.MaxFrameBytes)) return RefuseLargeView();
            }
            catch (Exception failure)
            {
                return machine.CreateQueryFailure(queries[position].Query.Name, failure);
            }
        }

        return reply.Message;
    }

    private Reply RefuseLargeView() => Rejections.CreateReply(RejectionCause.QueryFailed, TextFormat.Invariant(
        $"the results of the view do not fit into MaxFrameBytes, {machine.MaxFrameBytes}: ask for less, or use Observe(view).Take(1)"));
}

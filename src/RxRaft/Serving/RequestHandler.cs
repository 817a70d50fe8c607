using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Executes the requests of remote clients at one node. Only the client retries.</summary>
internal sealed class RequestHandler<TState, TCommand, TResult> : IRequestHandler
{
    private readonly RaftNode<TState, TCommand, TResult> node;
    private readonly TcpTransportOptions options;
    private readonly Func<IReadOnlyDictionary<NodeId, string>> getAddresses;
    private readonly Dictionary<string, RaftQuery> queries;
    private readonly FeedSource<TState, TCommand, TResult> feed;
    private readonly Func<RequestOutcome<TResult>, Reply> createCommandReply;
    private readonly ServedStateMachines served;
    private readonly ChangeSignal nextEntry;
    private readonly Dictionary<string, ChangeSignal> nextRevisions;

    public RequestHandler(
        RaftNode<TState, TCommand, TResult> node, TcpTransportOptions options, Func<IReadOnlyDictionary<NodeId, string>> getAddresses,
        Dictionary<string, RaftQuery> queries, ServedStateMachines served)
    {
        this.served = served;
        (this.node, this.options, this.getAddresses, this.queries) = (node, options, getAddresses, queries);
        nextEntry = new(node.Feed.Signal, () => node.Feed.Signal.Version);
        nextRevisions = queries.Values.Where(query => query.GetRevision is not null).ToDictionary(
            query => query.Name, query => new ChangeSignal(node.Feed.Signal, () => query.GetRevision!(node.LatestState.State)));
        createCommandReply = outcome => outcome.HasResult ? CreateResult(outcome.GetResult()) : CreateFailure(outcome);
        var encoder = new ChangeEncoder<TResult>(node.StateMachine.ResultSerializer, MaxFrameBytes, node.State.Options.Limits.FeedLimit);
        feed = new(node.Feed, node.StateMachine.StateSerializer, encoder, MaxFrameBytes);

        // The subscription ends with the node. It begins on demand, because the connections use only one of the handlers for it.
        StatusChanges = node.Runtime.Observers.States
            .DistinctUntilChanged(state => (
                state.CurrentTerm, GetLeader(state), IsReady(state), DelayCauses.FindObstacle(state), state.Log.ConfigurationIndex,
                state.Configuration.Metadata.Identity))
            .Select(_ => Unit.Default)
            .DeliverLatestOn(options.Network.Workers)
            .Publish()
            .AutoConnect();
    }

    public IObservable<Unit> StatusChanges { get; }

    private ClientRequests Requests => node.Runtime.Clients.Internal;

    private ulong ClusterIdentity => node.State.Configuration.Metadata.Identity.Value;

    private int MaxFrameBytes => options.MaxFrameBytes;

    /// <remarks>A part that is not active has its initial state, which is one of its lowest level.</remarks>
    private int FeatureLevel =>
        node.State.CommittedMetadata.GetFeatureLevel(node.Part) is > 0 and var level ? level : node.StateMachine.MinFeatureLevel;

    public IRequestHandler GetHandler(string part) => served.Get(part);

    public IObservable<Unit> ObserveNextChange(Query query)
    {
        var signal = nextRevisions.GetValueOrDefault(query.Name, nextEntry);
        return queries.GetValueOrDefault(query.Name)?.BindSource(query.Argument.Memory) is { } getSource
            ? signal.ObserveNext(() => getSource(node.LatestState.State))
            : signal.ObserveNext();
    }

    public Reply GetStatus()
    {
        var state = node.State;
        var status = new Status { Term = state.CurrentTerm.Value, Leader = GetLeader(state), IsReady = IsReady(state) };
        status.Problem = DelayCauses.FindObstacle(state) ?? "";
        status.ClusterIdentity = state.Configuration.Metadata.Identity.Value;
        status.RestoreTerm = state.Configuration.Metadata.RestoreTerm.Value;

        var addresses = getAddresses();
        var listed = state.Identity.Discovery.ListedMembers.MemberSet;
        var known = addresses.Keys.Union(listed).Union(state.Configuration.MemberSet).Union(state.Configuration.Metadata.Removed);
        status.KnownNodes = (uint)known.Count();
        foreach (var (id, address) in addresses)
            if (state.Configuration.MemberSet.Contains(id)) status.Members[id.Value] = address;
        return new() { Status = status, ElapsedTime = node.ElapsedTime.Ticks };
    }

    public RequestOutcome.Rejected? FindRejection(ClientVersion client) => FindTooOld(client) ?? FindTooNew(client);

    public Task<Func<Reply>> ExecuteAsync(Request request, ClientVersion client, CancellationToken cancellationToken)
    {
        try
        {
            if (request.Ping is null && FindTooOld(client) is { } tooOld) throw new RaftRequestException(tooOld);

            return request.KindCase switch
            {
                Request.KindOneofCase.Ping => Task.FromResult(GetStatus),
                Request.KindOneofCase.OpenSession => OpenSessionAsync(request.OpenSession.IsOrdered, cancellationToken),
                Request.KindOneofCase.ClaimStream => ClaimStreamAsync(request.ClaimStream, cancellationToken),
                Request.KindOneofCase.Observe => ObserveAsync(Bind(request.Observe, client), cancellationToken),
                Request.KindOneofCase.ReadStale => Task.FromResult(Bind(request.ReadStale, client)),
                Request.KindOneofCase.Renew => RenewAsync(request.Renew, cancellationToken),
                _ => throw Reject($"{node.Id} does not know this kind of request: update RxRaft there"),
            };
        }
        catch (RaftRequestException failure) when (failure.Rejection is var (cause, reason))
        {
            return Task.FromResult(() => Rejections.CreateReply(cause, reason));
        }
    }

    public Task EnqueueAsync(Command command, ClientVersion client, ReplyTarget target, CancellationToken cancellationToken)
    {
        try
        {
            if (FindTooOld(client) is { } tooOld) throw new RaftRequestException(tooOld);

            var prepared = CheckAndPrepare(command);
            if (!IsOwn(command.Session) || prepared.FindMissingLevel(node.State, node.Part) is not null)
                return CheckAgainAndEnqueueAsync(command, prepared, target, cancellationToken);

            Enqueue(command, prepared, target, cancellationToken);
        }
        catch (RaftRequestException failure) when (failure.Rejection is { } rejected)
        {
            SendRejection(target, rejected);
        }

        return Task.CompletedTask;
    }

    public void ProcessCommands() => Requests.ProcessQueue();

    public void QueueContinuation(IThreadPoolWorkItem work) => node.Runtime.Threads.Internal.QueueContinuation(work);

    public async Task<Func<Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken)
    {
        var outcome = await ConfirmReads(count, cancellationToken).ContinueInline();
        return query =>
        {
            try
            {
                if (FindTooOld(client) is { } tooOld) throw new RaftRequestException(tooOld);

                var serialize = BindQuery(query);
                return outcome is RequestOutcome<bool>.Applied ? ReadLatest(query.Name, serialize, client) : CreateFailure(outcome);
            }
            catch (RaftRequestException failure) when (failure.Rejection is var (cause, reason))
            {
                return Rejections.CreateReply(cause, reason);
            }
        };
    }

    public IFeedSender Subscribe(Subscription request, ClientVersion client, FeedOutput output)
    {
        if (FindTooOld(client) is { } tooOld) throw new RaftRequestException(tooOld);

        var filter = request.Filter is { } query ? BindNamed(query, BindFilter) : null;
        return new FeedSender<TState, TCommand, TResult>(feed, output, request, filter, () => FindRejection(client));

        static BoundFilter<TState, TCommand, TResult> BindFilter(RaftQuery known, ReadOnlyMemory<byte> argument) =>
            (known as IFeedFilter<TState, TCommand, TResult>)?.Bind(argument) ?? throw new InvalidOperationException("It is not a filter");
    }

    /// <remarks>
    /// A restored node has the highest term. It must not draw clients away from a cluster that serves them. Nor must a follower keep them
    /// that hears its leader, but cannot pass their requests on.
    /// </remarks>
    private ulong GetLeader(NodeState state)
    {
        var leader = state.LeaderId.IfNone(default(NodeId));
        return !state.IsServicePaused && (leader == node.Id || node.Runtime.Options.Transport.IsReachable(leader)) ? leader.Value : 0;
    }

    /// <summary>Whether a session can be one of this state machine. Its id decides which state machine gets a command.</summary>
    private bool IsOwn(Session session)
    {
        var id = new SessionId(session.Id);
        var ownNumber = node.State.CommittedMetadata.FindPartNumber(node.Part).IfNone(-1);
        return session.ClusterIdentity == ClusterIdentity && id.PartNumber == ownNumber && id.OpenedAt != LogIndex.Zero;
    }

    private static bool IsReady(NodeState state) =>
        !state.IsShuttingDown && !state.IsServicePaused && !state.HasAlarm(AlarmKind.ApplyStopped);

    private static RaftRequestException Reject(string reason, RejectionCause cause = RejectionCause.InvalidRequest) =>
        new(new RequestOutcome.Rejected(cause, reason));

    private static void SendRejection(ReplyTarget target, RequestOutcome.Rejected rejected) =>
        target.Send(() => Rejections.CreateReply(rejected.Cause, rejected.Reason));

    /// <summary>Shortens the message, which may quote a whole request.</summary>
    private static string Describe(Exception failure) => Handshake.SanitizeForLog(failure.Message);

    /// <remarks>Committed levels never fall, so this rejection is right even if the node is behind.</remarks>
    private RequestOutcome.Rejected? FindTooOld(ClientVersion client)
    {
        var required = Math.Max(node.StateMachine.MinFeatureLevel, node.StateMachine.MinClientFeatureLevel);
        if (client.MaxFeatureLevel == 0 || client.MaxFeatureLevel >= required || client.MaxFeatureLevel >= FeatureLevel) return null;

        return new(RejectionCause.ClientTooOld, TextFormat.Invariant(
            $"the client has MaxFeatureLevel {client.MaxFeatureLevel}, but needs {Math.Min(required, FeatureLevel)}: upgrade it"));
    }

    /// <remarks>Such a client would skip the members that it has deleted, and miss their data.</remarks>
    private RequestOutcome.Rejected? FindTooNew(ClientVersion client) => client.MinFeatureLevel <= FeatureLevel
        ? null
        : new(RejectionCause.UnsupportedFeatureLevel, TextFormat.Invariant(
            $"the client has MinFeatureLevel {client.MinFeatureLevel}, but the level is {FeatureLevel}: upgrade the nodes first"));

    private async Task<Func<Reply>> OpenSessionAsync(bool isOrdered, CancellationToken cancellationToken)
    {
        var outcome = await Requests.OpenSession(node.Part, isOrdered, Requests.CreateDeadline(), cancellationToken).ContinueInline();
        var lifetime = (uint)node.State.Options.SessionLifetime.TotalMilliseconds;
        return () => outcome is RequestOutcome<SessionId>.Applied(var id)
            ? new() { Session = new() { ClusterIdentity = ClusterIdentity, Id = id.Value, LifetimeMs = lifetime } }
            : CreateFailure(outcome);
    }

    private async Task<Func<Reply>> RenewAsync(ByteString request, CancellationToken cancellationToken)
    {
        try
        {
            var renewed = node.LeaseRenewer is { } renewer
                ? await renewer.RenewAtLeaderAsync(request.Memory, cancellationToken).ContinueInline()
                : [];
            return () => CreateValue(LogIndex.Zero, UnsafeByteOperations.UnsafeWrap(renewed));
        }
        catch (Exception failure)
        {
            return () => Rejections.CreateReply(RejectionCause.InvalidRequest, $"{node.Id} cannot renew the leases: {Describe(failure)}");
        }
    }

    private async Task<Func<Reply>> ClaimStreamAsync(Claim request, CancellationToken cancellationToken)
    {
        if (request.Session is not { Id: > 0 } session || !StreamName.IsValid(request.Name))
            return () => Rejections.CreateReply(RejectionCause.InvalidRequest, $"a claim needs a session, and a name: {StreamName.Rule}");

        // This node may not know the cluster's identity yet. In a restored cluster, the id may belong to another session.
        if (!IsOwn(session))
        {
            var read = await TryReadAsync(cancellationToken).ContinueInline();
            if (read is not RequestOutcome<bool>.Applied) return () => CreateFailure(read);
            if (!IsOwn(session))
                return () => Rejections.CreateReply(RejectionCause.SessionExpired, "the cluster was restored: run the stream again");
        }

        var claim = new Payload.ClaimStream(request.Name, new(session.Id)) { Previous = new(request.Previous), Forgets = request.Forgets };
        var outcome = await Requests.ClaimStream(claim, Requests.CreateDeadline(), cancellationToken).ContinueInline();
        return () => outcome is RequestOutcome<long>.Applied(var count) ? new() { AppliedCount = count } : CreateFailure(outcome);
    }

    /// <exception cref="RaftRequestException">The command is rejected.</exception>
    private PreparedCommand CheckAndPrepare(Command command)
    {
        if (command.Session is not { Id: > 0 }) throw Reject("the command has no session: open one first");
        if (command.FirstUnanswered == 0 || command.FirstUnanswered > command.Sequence || command.Sequence > long.MaxValue)
            throw Reject($"sequence is {command.Sequence} and first_unanswered {command.FirstUnanswered}: "
                + "it must hold that 1 <= first_unanswered <= sequence < 2^63");
        if (command.Key is { Text: "" } or { KnownTime: < 0 } or { CallAge: < 0 })
            throw Reject("the idempotency key is empty, or one of its times is negative");

        // The leader checks the size, too. But a follower may be unable to forward the command, and its outcome would stay unknown.
        var prepared = Prepare(command);
        if (node.State.Options.Limits.MaxCommandBytes is var limit && prepared.Bytes.Length > limit)
            throw Reject(
                $"the command has {prepared.Bytes.Length} bytes, and {nameof(Limits.MaxCommandBytes)} is {limit}", RejectionCause.TooLarge);

        return prepared;
    }

    /// <summary>Checks after a linearizable read, because this node may not know the cluster's identity or feature level yet.</summary>
    private async Task CheckAgainAndEnqueueAsync(
        Command command, PreparedCommand prepared, ReplyTarget target, CancellationToken cancellationToken)
    {
        var read = await TryReadAsync(cancellationToken).ContinueInline();
        if (read is RequestOutcome<bool>.Unknown) target.Send(() => new() { Retry = $"{node.Id}: {node.DescribeDelay()}" });
        else if (read is not RequestOutcome<bool>.Applied) target.Send(() => CreateFailure(read));
        else if (!IsOwn(command.Session)) target.Send(() => new() { SessionExpired = new() });
        else if (prepared.FindMissingLevel(node.State, node.Part) is { } reason)
            SendRejection(target, new(RejectionCause.UnsupportedFeatureLevel, reason));
        else Enqueue(command, prepared, target, cancellationToken);
        ProcessCommands();
    }

    private void Enqueue(Command command, PreparedCommand prepared, ReplyTarget target, CancellationToken cancellationToken)
    {
        if (prepared.FeatureLevel > node.StateMachine.MaxFeatureLevel)
        {
            target.Send(() => new() { Retry = $"{node.Id} does not support the active feature level: upgrade it" });
            return;
        }

        var request = new RequestId(new(command.Session.Id), command.Sequence);
        IdempotencyKey? key = command.Key is { } sent
            ? PreparedCommand.CreateKey(sent.Text, node.State.Options, node.KeyCapacity, new(sent.KnownTime), new(sent.CallAge))
            : null;
        var attempt = new RemoteCommand<TResult>(request, target, createCommandReply)
        {
            Deadline = Requests.CreateDeadline(),
            CancellationToken = cancellationToken,
            Latency = node.Telemetry?.ProposalLatency?.Start(),
        };
        if (node.Telemetry is { MeasuresProposals: true } telemetry) _ = telemetry.MeasureProposalAttempt(attempt.ObserveAttempt);
        Requests.Enqueue(attempt, new Payload.Command(request, command.FirstUnanswered, prepared.Bytes) { Key = key });
    }

    /// <summary>Only a command that this node can read may enter the log. Otherwise all nodes would stop applying.</summary>
    /// <remarks>The client's level counts, too. An old node can read a new value of an enum, but does not know that it is new.</remarks>
    private PreparedCommand Prepare(Command command)
    {
        if (command.FeatureLevel > node.StateMachine.MaxFeatureLevel) return new(Bytes: default, command.FeatureLevel);

        try
        {
            var value = node.StateMachine.CommandSerializer.Deserialize(command.Command_.Memory) ?? throw new FormatException("It is null");
            var prepared = PreparedCommand.Create(node.StateMachine, value, Requests.Queue, source: command.Command_.Memory);
            return prepared with { FeatureLevel = Math.Max(prepared.FeatureLevel, command.FeatureLevel) };
        }
        catch (Exception failure)
        {
            throw Reject($"{node.Id} cannot read the command; if it is new, it needs a feature level: {Describe(failure)}");
        }
    }

    private Reply CreateResult(TResult result)
    {
        try
        {
            return CreateValue(LogIndex.Zero, node.StateMachine.ResultSerializer.SerializeForFrame(result, MaxFrameBytes));
        }
        catch (Exception failure)
        {
            return new() { ResultLost = $"{node.Id} cannot send it: {Describe(failure)}" };
        }
    }

    private async Task<Func<Reply>> ObserveAsync(Func<Reply> readLatest, CancellationToken cancellationToken)
    {
        var outcome = await ConfirmReads(count: 1, cancellationToken).ContinueInline();
        return outcome is RequestOutcome<bool>.Applied ? readLatest : () => CreateFailure(outcome);
    }

    /// <summary>Makes one linearizable read. After it, every state of this node is recent enough for all earlier requests.</summary>
    private Task<RequestOutcome<bool>> ConfirmReads(int count, CancellationToken cancellationToken)
    {
        var sample = node.Telemetry?.ReadLatency?.Start(count);
        var read = TryReadAsync(cancellationToken);
        sample?.StopAfter(read);
        return read;
    }

    private Task<RequestOutcome<bool>> TryReadAsync(CancellationToken cancellationToken) =>
        Requests.Confirm(Requests.CreateDeadline(), cancellationToken);

    private Func<Reply> Bind(Query query, ClientVersion client)
    {
        var (name, serialize) = (query.Name, BindQuery(query));
        return () => ReadLatest(name, serialize, client);
    }

    private Func<object?, int, ByteString> BindQuery(Query query) => query.Name.Length == 0
        ? (state, maxFrameBytes) => node.StateMachine.StateSerializer.SerializeForFrame((TState)state!, maxFrameBytes)
        : BindNamed(query, static (known, argument) => known.Bind(argument));

    private Reply ReadLatest(string name, Func<object?, int, ByteString> serialize, ClientVersion client)
    {
        var (index, state) = node.LatestState;
        if (index == LogIndex.Zero) return new() { Retry = $"{node.Id} has applied nothing since its start" };

        // Only now, because the level may rise while a query is observed.
        if (FindRejection(client) is var (cause, reason)) return Rejections.CreateReply(cause, reason);

        try
        {
            return CreateValue(index, serialize(state, MaxFrameBytes));
        }
        catch (Exception failure)
        {
            var subject = name.Length == 0 ? "the whole state" : $"the query '{name}'";
            return Rejections.CreateReply(RejectionCause.QueryFailed, $"{subject} has failed at {node.Id}: {Describe(failure)}");
        }
    }

    private T BindNamed<T>(Query query, Func<RaftQuery, ReadOnlyMemory<byte>, T> bind)
    {
        if (!queries.TryGetValue(query.Name, out var known))
            throw Reject($"{node.Id} has no query '{Handshake.SanitizeForLog(query.Name)}': "
                + "pass it to ServeClients at every node, before a client uses it");

        try
        {
            return bind(known, query.Argument.Memory);
        }
        catch (Exception failure)
        {
            throw Reject($"{node.Id} cannot read the argument of the query '{query.Name}': {Describe(failure)}");
        }
    }

    private Reply CreateValue(LogIndex index, ByteString bytes) =>
        new() { Value = new() { Index = index.Value, Value_ = bytes, ClusterIdentity = ClusterIdentity } };

    /// <summary>Creates the reply for any outcome but <c>Applied</c>.</summary>
    private Reply CreateFailure<T>(RequestOutcome<T> outcome) => outcome switch
    {
        RequestOutcome<T>.ResultLost(var reason) => new() { ResultLost = reason },
        RequestOutcome<T>.Failed(var type, var message) => new() { Failed = new() { ExceptionType = type, Message = message } },
        RequestOutcome<T>.Rejected(RejectionCause.ApplyStopped, var reason) => new() { Retry = reason },
        RequestOutcome<T>.Rejected(var cause, var reason) => Rejections.CreateReply(cause, reason),
        RequestOutcome<T>.SessionExpired => new() { SessionExpired = new() },
        RequestOutcome<T>.Busy(var limit) => new() { Retry = $"{node.Id} is busy: {limit}" },
        RequestOutcome<T>.NotLeader => new() { Retry = $"{node.Id}: {node.DescribeDelay()}" },
        RequestOutcome<T>.Unknown unknown =>
            new() { Unknown = $"{node.Id}: {unknown.TimeoutCause ?? node.DescribeDelay()}", ElapsedTime = node.ElapsedTime.Ticks },
        _ => throw Unreachable.Case(outcome),
    };
}

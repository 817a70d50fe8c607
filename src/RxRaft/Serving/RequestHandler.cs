using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>Executes the requests of remote clients at one node. Only the client retries.</summary>
internal sealed class RequestHandler<TState> : IRequestHandler
{
    private readonly StateMachineNode<TState> node;
    private readonly Func<IReadOnlyDictionary<NodeId, string>> getAddresses;
    private readonly ServedStateMachines served;
    private readonly ServedMachine<TState> machine;
    private readonly CommandHandler<TState> commands;
    private readonly QueryHandler<TState> queries;
    private readonly StateCall<TState>? answerCall;

    public RequestHandler(
        StateMachineNode<TState> node, TcpTransportOptions options, Func<IReadOnlyDictionary<NodeId, string>> getAddresses,
        ServedStateMachines served)
    {
        (this.node, this.getAddresses, this.served) = (node, getAddresses, served);
        machine = new(node, options.MaxFrameBytes);
        commands = new(node, machine);
        queries = new(node, machine);
        answerCall = node.Definition.Answer;
        RequestLimit = WaitingRequests.CreateLimit(node.State.Options.Limits);

        // The subscription ends with the node. It begins on demand, because the connections use only one of the handlers for it.
        StatusChanges = node.Runtime.Observers.States
            .DistinctUntilChanged(state => (
                state.CurrentTerm, GetLeader(state), IsReady(state), DelayCauses.FindObstacle(state), state.Log.ConfigurationIndex,
                state.Configuration.Metadata.Identity, CountCommittedUpgrades(state)))
            .Select(_ => Unit.Default)
            .DeliverLatestOn(options.Network.Workers)
            .Publish()
            .AutoConnect();
    }

    public IObservable<Unit> StatusChanges { get; }

    public SharedLimit RequestLimit { get; }

    public Either<Rejected, IRequestHandler> GetHandler(string name) => served.Get(name);

    public Reply GetStatus()
    {
        var state = node.State;
        var status = new Status { Term = state.CurrentTerm.Value, Leader = GetLeader(state), IsReady = IsReady(state) };
        status.Problem = DelayCauses.FindObstacle(state) ?? "";
        status.ClusterIdentity = state.Configuration.Metadata.Identity.Value;
        status.RestoreTerm = state.Configuration.Metadata.RestoreTerm.Value;
        status.AwaitsLevels = !state.HasCommittedEntry;
        foreach (var (name, level) in state.CommittedMetadata.ActiveMachines) status.FeatureLevels[name] = level;

        var addresses = getAddresses();
        var listed = state.Identity.Discovery.ListedMembers.MemberSet;
        var known = addresses.Keys.Union(listed).Union(state.Configuration.MemberSet).Union(state.Configuration.Metadata.Removed);
        status.KnownNodes = (uint)known.Count();
        foreach (var (id, address) in addresses)
            if (state.Configuration.MemberSet.Contains(id)) status.Members[id.Value] = address;
        return new() { Status = status, ElapsedTime = node.ElapsedTime.Ticks };
    }

    public Rejected? FindRejection(ClientVersion client) => machine.FindRejection(client);

    public Task<Func<Reply>> ExecuteAsync(Request request, RequestScope scope, CancellationToken cancellationToken) =>
        request.KindCase switch
        {
            Request.KindOneofCase.Ping => Task.FromResult(GetStatus),
            _ when machine.FindTooOld(scope.Client) is { } tooOld => Task.FromResult(tooOld.ToReply),
            Request.KindOneofCase.OpenSession => commands.OpenSessionAsync(request.OpenSession.IsOrdered, scope, cancellationToken),
            Request.KindOneofCase.ClaimStream => commands.ClaimStreamAsync(request.ClaimStream, cancellationToken),
            Request.KindOneofCase.ReadStale => Task.FromResult(queries.ReadStale(request.ReadStale, scope.Client)),
            Request.KindOneofCase.Renew => RenewAsync(request.Renew, scope.Access, cancellationToken),
            Request.KindOneofCase.Call when answerCall is not null => CallAsync(request.Call, scope.Access, cancellationToken),
            _ => Task.FromResult(() => Rejections.CreateReply(
                RejectionCause.InvalidRequest, $"{node.Id} does not know this kind of request: update RxRaft there")),
        };

    public Task EnqueueAsync(Command command, RequestScope scope, ReplyTarget target, CancellationToken cancellationToken) =>
        commands.EnqueueAsync(command, scope, target, cancellationToken);

    public Task<Func<Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken) =>
        queries.ReadAsync(count, client, cancellationToken);

    public Either<Rejected, IDisposable> Observe(Query query, ClientVersion client, ValueOutput output) =>
        queries.Observe(query, client, output);

    public Either<Rejected, IFeedSender> Subscribe(Subscription request, ClientVersion client, FeedOutput output) =>
        queries.Subscribe(request, client, output);

    public void ProcessCommands() => machine.Requests.ProcessQueue();

    public void QueueContinuation(IThreadPoolWorkItem work) => node.Runtime.Threads.Internal.QueueContinuation(work);

    /// <remarks>
    /// A restored node has the highest term. It must not draw clients away from a cluster that serves them. Nor must a follower keep them
    /// that hears its leader, but cannot pass their requests on.
    /// </remarks>
    private ulong GetLeader(NodeState state)
    {
        var leader = state.LeaderId.IfNone(default(NodeId));
        return !state.IsServicePaused && (leader == node.Id || node.Runtime.Options.Transport.IsReachable(leader)) ? leader.Value : 0;
    }

    /// <returns>Null while the node does not know the levels.</returns>
    private static int? CountCommittedUpgrades(NodeState state) => state.HasCommittedEntry ? state.CommittedMetadata.UpgradeCount : null;

    private static bool IsReady(NodeState state) =>
        !state.IsShuttingDown && !state.IsServicePaused && !state.HasAlarm(AlarmKind.ApplyStopped);

    private async Task<Func<Reply>> CallAsync(ByteString request, ClientAccess client, CancellationToken cancellationToken)
    {
        var read = await machine.TryReadAsync(cancellationToken).ContinueInline();
        return () => read.HasResult ? AnswerCall(request, client) : machine.CreateFailure(read);
    }

    private Reply AnswerCall(ByteString request, ClientAccess client)
    {
        try
        {
            return answerCall!(node.LatestState.State, request.Memory, client)
                .Match(answer => machine.CreateValue(LogIndex.Zero, UnsafeByteOperations.UnsafeWrap(answer)), Rejections.ToReply);
        }
        catch (Exception failure)
        {
            return Rejections.CreateReply(RejectionCause.InvalidRequest, $"{node.Id} cannot answer the call: {failure.GetType().Name}");
        }
    }

    private async Task<Func<Reply>> RenewAsync(ByteString request, ClientAccess client, CancellationToken cancellationToken)
    {
        try
        {
            var renewed = node.LeaseRenewer is { } renewer
                ? await renewer.RenewAtLeaderAsync(request.Memory, client.Owns, cancellationToken).ContinueInline()
                : [];
            if (renewed is null) return client.RefuseForeignLease().ToReply;

            return () => machine.CreateValue(LogIndex.Zero, UnsafeByteOperations.UnsafeWrap(renewed));
        }
        catch (Exception failure)
        {
            return () => Rejections.CreateReply(
                RejectionCause.InvalidRequest, $"{node.Id} cannot renew the leases: {Handshake.SanitizeForLog(failure.Message)}");
        }
    }
}

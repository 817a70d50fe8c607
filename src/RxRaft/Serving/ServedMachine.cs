using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>What the commands and the queries of remote clients share: the check of versions, and the replies. Thread-safe.</summary>
internal sealed class ServedMachine<TState>(StateMachineNode<TState> node, int maxFrameBytes)
{
    public int MaxFrameBytes => maxFrameBytes;

    public ClientRequests Requests => node.Runtime.Clients.Internal;

    public ulong ClusterIdentity => node.State.Configuration.Metadata.Identity.Value;

    /// <remarks>A state machine that is not active has its initial state, which is one of its lowest level.</remarks>
    public int FeatureLevel =>
        node.State.CommittedMetadata.GetFeatureLevel(node.MachineName) is > 0 and var level ? level : node.StateMachine.MinFeatureLevel;

    public Rejected? FindRejection(ClientVersion client) => FindTooOld(client) ?? FindTooNew(client);

    /// <remarks>Committed levels never fall, so this rejection is right even if the node is behind.</remarks>
    public Rejected? FindTooOld(ClientVersion client)
    {
        var required = Math.Max(node.StateMachine.MinFeatureLevel, node.StateMachine.MinClientFeatureLevel);
        if (client.MaxFeatureLevel == 0 || client.MaxFeatureLevel >= required || client.MaxFeatureLevel >= FeatureLevel) return null;

        return new(RejectionCause.ClientTooOld, TextFormat.Invariant(
            $"the client has MaxFeatureLevel {client.MaxFeatureLevel}, but needs {Math.Min(required, FeatureLevel)}: upgrade it"));
    }

    /// <summary>Returns the serialized result of a query in the form that a client reads.</summary>
    public ReadOnlyMemory<byte> AdaptResult(RaftQuery query, ReadOnlyMemory<byte> result, ClientVersion client) =>
        client.ReadsExactJson ? result : query.ToPlainResult(result, node.Queries.Serializers);

    public Task<RequestOutcome<bool>> TryReadAsync(CancellationToken cancellationToken) =>
        Requests.Confirm(Requests.CreateDeadline(), cancellationToken);

    public Reply CreateValue(LogIndex index, ByteString bytes) =>
        new() { Value = new() { Index = index.Value, Value_ = bytes, ClusterIdentity = ClusterIdentity } };

    /// <summary>Creates the reply for a query that has thrown, or whose result is too large.</summary>
    public Reply CreateQueryFailure(string name, Exception failure) => node.Queries.DescribeFailure(name, failure).ToReply();

    /// <summary>Creates the reply for any outcome but <c>Applied</c>.</summary>
    public Reply CreateFailure<T>(RequestOutcome<T> outcome) => outcome switch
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

    /// <remarks>Such a client would skip the members that it has deleted, and miss their data.</remarks>
    private Rejected? FindTooNew(ClientVersion client) => client.MinFeatureLevel <= FeatureLevel
        ? null
        : new(RejectionCause.UnsupportedFeatureLevel, TextFormat.Invariant(
            $"the client has MinFeatureLevel {client.MinFeatureLevel}, but the level is {FeatureLevel}: upgrade the nodes first"));
}

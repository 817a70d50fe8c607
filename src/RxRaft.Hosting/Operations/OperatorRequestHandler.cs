using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Executes the requests of operators at this node. The member that received a request has authorized it.</summary>
internal sealed class OperatorRequestHandler(
    RaftNode node, StatusCollector status, IEnumerable<NodeDrain> drains, TimeProvider time, ILogger logger)
{
    public RaftNode Node => node;

    public StatusCollector Status => status;

    /// <summary>Answers a request that arrived from a peer.</summary>
    public async Task<byte[]> ReplyAsync(NodeId from, byte[] body)
    {
        var request = JsonSerializer.Deserialize(body, OperatorJson.Default.OperatorRequest) ?? throw new JsonException("It is null");
        var reply = request.Operation == OperatorRequest.Status
            ? status.CreateReply(request)
            : await ExecuteAsync(from, request).ConfigureAwait(false);
        return JsonSerializer.SerializeToUtf8Bytes(reply, OperatorJson.Default.OperatorReply);
    }

    /// <summary>Executes a change, if this node is the leader of the request's term.</summary>
    public async Task<OperatorReply> ExecuteAsync(NodeId from, OperatorRequest request)
    {
        var state = node.State;
        if (state.Role is not Role.Leader || state.CurrentTerm.Value != request.Term)
            return OperatorReply.From(new RequestOutcome.NotLeader(state.LeaderId));
        if (!state.Configuration.MemberSet.Contains(from))
            return new(RequestFailure.Unavailable, $"{from} is not a member: send the request to one of {state.Configuration}");

        // Also the leader's own changes count, such as the promotion of a node that joins. They end within a few round trips.
        if (state.Configuration is ClusterConfiguration.Joint || state.Log.ConfigurationIndex > state.CommitIndex)
            return new(RequestFailure.Unavailable, $"Another membership change is in progress ({state.Configuration}): try again");

        try
        {
            var reply = await DispatchAsync(state, request).ConfigureAwait(false);
            if (reply.Failure != RequestFailure.Unavailable)          // those are repeated many times per second
                logger.OperatorRequestEnded(node.Id, $"{request}", from, reply.Message ?? "done");
            return reply;
        }
        catch (ObjectDisposedException)
        {
            return new(RequestFailure.Unavailable, $"The leader {node.Id} has stopped: try again");
        }
    }

    private async Task<OperatorReply> DispatchAsync(NodeState state, OperatorRequest request)
    {
        var target = new NodeId(request.Node ?? 0);
        switch (request.Operation)
        {
            case OperatorRequest.Add when await FindVoterProblemAsync(state, target, request.Address).ConfigureAwait(false) is { } problem:
                return new(RequestFailure.Rejected, $"{target} is already a voter, {problem} remove it first, then add it again");
            case OperatorRequest.Add:
                return await ChangeAsync(new MembershipChange.Add(target) { Address = request.Address }).ConfigureAwait(false);
            case OperatorRequest.AddLearner:
                return await ChangeAsync(new MembershipChange.AddLearner(target) { Address = request.Address }).ConfigureAwait(false);
            case OperatorRequest.Transfer when request.Node is null:
                return ShutdownTransfer.SelectTarget(state, tried: []).Case is NodeId best
                    ? await TransferAsync(best).ConfigureAwait(false)
                    : new(RequestFailure.Rejected, $"No other voter can take over from {node.Id}: start or add one first");
            case OperatorRequest.Remove or OperatorRequest.Transfer when node.Operators.RejectIfUnknown(target) is { } unknown:
                return ToReply(unknown);
            case OperatorRequest.Remove:
                await Task.WhenAll(drains.Select(drain => drain.RunAsync(node, target, time))).ConfigureAwait(false);
                return await ChangeAsync(new MembershipChange.Remove(target)).ConfigureAwait(false);
            case OperatorRequest.Transfer:
                return await TransferAsync(target).ConfigureAwait(false);
            case OperatorRequest.StartOutbox:
                return ToReply(await node.Operators.TryEndPause(ClusterPauses.Outbox).ConfigureAwait(false));
            case OperatorRequest.ConfirmRestore:
                return ToReply(await node.Operators.TryEndPause(ClusterPauses.Service).ConfigureAwait(false));
            case OperatorRequest.FinishUpgrade:
                return ToReply(await node.Operators.TryFinishUpgrade().ConfigureAwait(false));
            case OperatorRequest.Erase:
                var erased = ToReply(await node.Operators.TryErase().ConfigureAwait(false));
                return erased with { ErasureIndex = node.State.Configuration.Metadata.ErasureIndex.Value };
            case OperatorRequest.Admit when request.Duration is { } duration:
                return await AdmitAsync(duration).ConfigureAwait(false);
            default:
                return new(RequestFailure.Rejected, $"The leader {node.Id} does not know this operation: upgrade it");
        }
    }

    private async Task<OperatorReply> ChangeAsync(MembershipChange change) =>
        ToReply(await node.Operators.TryChangeMembership(change).ConfigureAwait(false));

    /// <remarks>The leader may start a change or transfer of its own at any time, so only its answer shows that one runs.</remarks>
    private static OperatorReply ToReply(RequestOutcome change) =>
        change is RequestOutcome.Rejected(RejectionCause.ChangeInProgress, var reason)
            ? new(RequestFailure.Unavailable, $"The leader is busy, so try again: {reason}")
            : OperatorReply.From(change);

    private async Task<OperatorReply> AdmitAsync(TimeSpan duration)
    {
        var reply = ToReply(await node.Operators.TryAdmitCommands(duration).ConfigureAwait(false));

        // The operator's next command may go to a follower, which rejects it until a heartbeat has brought the news.
        await Task.Delay(2 * node.State.Options.HeartbeatInterval, time).ConfigureAwait(false);
        return reply;
    }

    private async Task<OperatorReply> TransferAsync(NodeId target) =>
        ToReply(await node.Operators.TryTransferLeadership(target).ConfigureAwait(false));

    /// <remarks>Adding a voter again would succeed without an effect, and hide that a wiped node counts in no quorum.</remarks>
    private async Task<string?> FindVoterProblemAsync(NodeState state, NodeId voter, string? address)
    {
        var metadata = state.Configuration.Metadata;
        if (voter == node.Id || metadata.Disks.Find(voter).Case is not DiskId disk) return null;
        if (await status.RequestReportAsync(voter, CancellationToken.None).ConfigureAwait(false) is { } report)
            return report.Node.DiskId == $"{disk}" ? null : "but with another disk:";

        var hasMoved = address is not null && address != metadata.Addresses.Find(voter).Case as string;
        return hasMoved ? null : "but does not answer: start it or, if its disk is lost,";
    }
}

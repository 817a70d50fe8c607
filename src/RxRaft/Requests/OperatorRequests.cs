using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Submits the requests of operators to a node, and waits for their outcomes. Thread-safe.</summary>
/// <remarks>They are rare, so each one is an input of its own, without a queue, a timeout or retries.</remarks>
/// <param name="node">The node.</param>
/// <param name="requests">The requests that wait for an answer.</param>
/// <param name="ids">Generates the ids of requests.</param>
/// <param name="membership">Knows which members the transport can reach.</param>
/// <param name="inputs">Gets each request on the thread of its caller.</param>
internal sealed class OperatorRequests(
    LocalNodeView node, PendingRequests requests, RequestIdGenerator ids, TransportMembership membership, IObserver<Input> inputs)
{
    public Task<RequestOutcome> TryBootstrap(CancellationToken cancellationToken = default) =>
        Submit(request => new Input.Bootstrap(request), cancellationToken);

    public Task<RequestOutcome> TryTrustStorage(CancellationToken cancellationToken = default) =>
        Submit(request => new Input.TrustStorage(request), cancellationToken);

    public Task<RequestOutcome> TryFinishUpgrade(CancellationToken cancellationToken = default) =>
        Submit(request => new Input.FinishUpgrade(request), cancellationToken);

    public Task<RequestOutcome> TryErase(CancellationToken cancellationToken = default) =>
        Submit(request => new Input.Erase(request), cancellationToken);

    public Task<RequestOutcome> TryAdmitCommands(TimeSpan duration, CancellationToken cancellationToken = default) =>
        Submit(request => new Input.AdmitCommands(request, duration), cancellationToken);

    public Task<RequestOutcome> TryTakeSnapshot(CancellationToken cancellationToken = default) =>
        Submit(request => new Input.TakeSnapshot(request), cancellationToken);

    public Task<RequestOutcome> TryTransferLeadership(NodeId target, CancellationToken cancellationToken = default) =>
        Submit(request => new Input.TransferLeadership(request, target), cancellationToken);

    public Task<RequestOutcome> TryEndPause(ClusterPauses pause, CancellationToken cancellationToken = default) =>
        Submit(request => new Input.EndPause(request, pause), cancellationToken);

    public Task<RequestOutcome> TryAddMember(NodeId member, CancellationToken cancellationToken = default) =>
        TryChangeMembership(new MembershipChange.Add(member), cancellationToken);

    public Task<RequestOutcome> TryRemoveMember(NodeId member, CancellationToken cancellationToken = default) =>
        TryChangeMembership(new MembershipChange.Remove(member), cancellationToken);

    /// <summary>At a leader, rejects an id that has never been a member. A typo must not look like a removal.</summary>
    /// <returns>Null if the request may continue.</returns>
    public RequestOutcome.Rejected? RejectIfUnknown(NodeId id)
    {
        if (!node.IsRunning || node.State is not { Role: Role.Leader, Configuration: var members }) return null;
        if (members.MemberSet.Contains(id) || members.Metadata.Removed.Contains(id)) return null;

        return new(RejectionCause.UnknownMember, $"{id} is not a member: the members are {members}");
    }

    /// <summary>Submits a request, and waits for its outcome.</summary>
    public async Task<RequestOutcome> Submit(Func<RequestId, Input> createInput, CancellationToken cancellationToken)
    {
        node.ThrowIfStopped(cancellationToken);
        var request = ids.Next();
        var pending = requests.AddOperatorRequest(request);
        try
        {
            inputs.OnNext(createInput(request));
            return await pending.Completion.WaitAsync(cancellationToken).ContinueInline();
        }
        finally
        {
            requests.Forget(request);
        }
    }

    /// <summary>Submits a membership change. Rejects members that this node's transport does not know.</summary>
    public async Task<RequestOutcome> TryChangeMembership(MembershipChange change, CancellationToken cancellationToken = default)
    {
        node.ThrowIfStopped(cancellationToken);
        if (change.NamedMembers.Exists(member => member == default))
            return new RequestOutcome.Rejected(
                RejectionCause.InvalidRequest, $"{default(NodeId)} cannot be a member: {NodeIdRules.StartAtOne}");
        if (membership.NormalizeOrReject(ref change) is { } problem)
            return new RequestOutcome.Rejected(RejectionCause.InvalidRequest, problem);

        return await Submit(request => new Input.ChangeMembership(request, change), cancellationToken).ContinueInline();
    }
}

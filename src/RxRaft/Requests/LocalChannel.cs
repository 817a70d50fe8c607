using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Carries the attempts of callers in this process to their node.</summary>
/// <param name="getElapsedTime">Returns the <see cref="ApplyContext.ElapsedTime"/> of the last entry that the node has applied.</param>
/// <param name="keyLimit">Says how many idempotency keys fit into the memory.</param>
internal sealed class LocalChannel<TState>(
    LocalNodeView node, ClientRequests requests, IStateMachine<TState> stateMachine, Func<TimeSpan> getElapsedTime,
    KeyLimit keyLimit, ShortageGate gate, string machineName)
    : ICommandChannel<TState>
{
    public IRequestChannel Requests => requests;

    /// <remarks>An eighth of the default of <see cref="Limits.MaxPendingProposals"/>, so that a stream leaves room for others.</remarks>
    public int WindowSize => 2_048;

    /// <remarks>The time of the last step.</remarks>
    public MonotonicTime CoarseTime => node.State.Now;

    public bool UsesFences { get; } = requests != requests.Internal && !stateMachine.GrantsLeases;

    /// <remarks>The commands of the internal channel pass anyway.</remarks>
    public bool AdmitsEssentialCallers { get; } = requests != requests.Internal;

    public PreparedCommand Prepare(ICommand<TState> command, CommandKey? idempotencyKey, bool isCallerEssential)
    {
        var prepared = PreparedCommand.Create(stateMachine, command, requests.Queue)
            .AllowLevel1(stateMachine.CommandSerializer, node.State);

        // RxRaft's own commands are essential. An item of an outbox that could not be marked as done would be sent again.
        if (requests == requests.Internal || (isCallerEssential && StateQuota.HasReserve(node.State)))
            prepared = prepared with { IsEssential = true };
        if (idempotencyKey is null) return prepared;

        var fingerprint = idempotencyKey.GetFingerprint(stateMachine, command, prepared.Bytes.Span);
        return prepared with { Key = idempotencyKey with { CallStart = node.Now, Fingerprint = fingerprint } };
    }

    public async Task<RequestOutcome<ClientSession>> OpenSession(bool isOrdered, Deadline deadline, CancellationToken cancellationToken)
    {
        var outcome = await requests.OpenSession(machineName, isOrdered, client: null, deadline, cancellationToken).ContinueInline();
        return outcome.Map(id => new ClientSession(id, node.State.Options.SessionLifetime, CoarseTime));
    }

    public Task<RequestOutcome<StreamProgress>> ClaimStream(
        Payload.ClaimStream claim, ulong clusterIdentity, Deadline deadline, CancellationToken cancellationToken) =>
        requests.ClaimStream(claim, deadline, cancellationToken);

    public void Send(ClientCommand command)
    {
        if (gate.TryEnd(command, command.Prepared.IsEssential, command.Prepared.Key, requests)) return;

        if (command.Session is null) command.OnOutcome(new RequestOutcome<RaftResult>.NotLeader(None));
        else if (command.Prepared.NeedsCurrentLevels(node.State, machineName)) CheckLevelAndSubmit(command);
        else Submit(command);
    }

    private void Submit(ClientCommand command)
    {
        IdempotencyKey? key = command.Prepared.Key is { } given
            ? given.ForAttempt(node.State, keyLimit, getElapsedTime(), callAge: node.Now - given.CallStart)
            : null;
        requests.Propose(command, command.Prepared.GetBytes(node.State), key, command.Prepared.GetFences(node.State));
    }

    /// <summary>Checks the level again after a linearizable read, because this node may not know the active level yet.</summary>
    private void CheckLevelAndSubmit(ClientCommand command) =>
        command.ContinueAfter(requests.Confirm(command.Deadline, command.CancellationToken), read =>
        {
            if (read is not RequestOutcome<bool>.Applied) command.EndUnsent(read);
            else if (command.Prepared.FindLevelProblem(node.State, machineName) is not { } reason) Submit(command);
            else RejectForLevel(command, reason);
        });

    private void RejectForLevel(ClientCommand command, string reason)
    {
        var explained = command.Prepared.AddRemedy(reason, node.State.CommittedMetadata.GetFeatureLevel(machineName));
        command.OnOutcome(new RequestOutcome<RaftResult>.Rejected(RejectionCause.UnsupportedFeatureLevel, explained));
    }
}

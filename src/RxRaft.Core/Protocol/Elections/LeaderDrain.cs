using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Lets a leader finish the work that it has begun, before it transfers its leadership or removes itself.</summary>
/// <remarks>
/// The next leader would repeat that work. During the drain the leader keeps its lease and appends proposals, because work ends with a
/// command. The drain comes before the transfer of §3.10 and the joint configuration of §4.3, so safety does not depend on it.
/// </remarks>
internal static class LeaderDrain
{
    /// <summary>Records how long a handover must wait, and continues one that need not wait any more.</summary>
    public static Transition OnLeaderWorkChanged(NodeState state, TimeSpan drainTimeout)
    {
        if (state.Role is not Leader leader) return state.ToTransition();

        var updated = state with { Role = leader with { Requests = leader.Requests with { DrainTimeout = drainTimeout } } };
        return LeadershipTransfer.EndDrainIfDue(updated).Then(Membership.AdvanceChange);
    }

    /// <summary>Whether the node is a leader that should begin no more work.</summary>
    public static bool IsHandingOver(NodeState state) =>
        state.Role is Leader { Requests: var requests }
        && (requests.Transfer.IsSome || requests.Change.Exists(change => change.DrainDeadline.IsSome));

    /// <summary>Whether there is work to wait for. A leader that cannot serve could not finish it.</summary>
    public static bool IsNeeded(NodeState state, Leader leader) =>
        leader.Requests.DrainTimeout > TimeSpan.Zero && !LeaderFitness.BlocksCommands(state);
}

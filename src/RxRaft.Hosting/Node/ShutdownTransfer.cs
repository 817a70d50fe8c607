using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>
/// Transfers leadership to another node before the leader stops, so that the cluster does not have to wait for an election
/// timeout (§3.10).
/// </summary>
/// <param name="self">The node that stops.</param>
/// <param name="getState">Returns the current state of the node.</param>
/// <param name="waitUntil">See <see cref="NodeWaits.WaitUntilAsync"/>.</param>
/// <param name="transferLeadership">Transfers leadership to a node.</param>
internal sealed class ShutdownTransfer(
    NodeId self, Func<NodeState> getState, Func<Func<NodeState, bool>, CancellationToken, Task> waitUntil,
    Func<NodeId, CancellationToken, Task<RequestOutcome>> transferLeadership, ILogger logger, TimeProvider time)
{
    /// <summary>
    /// Tries one voter after the other, the best first, until a transfer succeeds, no voter is left or the time is over.
    /// </summary>
    public async Task TransferAsync(TimeSpan maxDuration, CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(maxDuration, time, cancellationToken);
        if (IsTransferring(getState())) await waitUntil(state => !IsTransferring(state), timeout.Token).ConfigureAwait(false);
        for (var tried = NodeSet.Empty; SelectTarget(getState(), tried).Case is NodeId target; tried = tried.TryAdd(target))
            if (await TryTransferToAsync(target, timeout.Token).ConfigureAwait(false)) return;
    }

    /// <summary>Tries again while the host waits for its other services, because a voter may have returned or caught up.</summary>
    /// <param name="maxDuration">Of each attempt, and of the backoff before it. Proposals wait during an attempt.</param>
    /// <param name="nodeStopped">Ends the attempts.</param>
    public async Task RepeatWhileLeaderAsync(TimeSpan maxDuration, Task nodeStopped)
    {
        while (getState().Role is Role.Leader)
        {
            await nodeStopped.WaitAsync(maxDuration, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (nodeStopped.IsCompleted) return;

            await TransferAsync(maxDuration, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Selects the voter with the highest priority; of equal ones, the voter whose log matches the leader's furthest, and then the one
    /// that answered most recently. Voters that are shutting down too, or are unavailable for another reason, come last.
    /// </summary>
    /// <returns>
    /// None if this node is not the leader, if all voters were tried, or if the leader has no contact to a quorum, which could
    /// not elect another leader.
    /// </returns>
    internal static Option<NodeId> SelectTarget(NodeState state, NodeIds tried) =>
        state.Role is Role.Leader leader && state.Now - leader.LastQuorumContact < state.Options.MinElectionTimeout
            ? toSeq(leader.Followers.AsEnumerable()
                .Where(follower => follower.Value is not FollowerProgress.Excluded
                    && state.Configuration.IsVoter(follower.Key) && !tried.Contains(follower.Key))
                .OrderBy(follower => follower.Value.Applied.Load == StateMachineLoad.Blocked)
                .ThenBy(follower => !IsKeepingUp(state, leader, follower.Key))
                .ThenByDescending(follower => LeaderPreference.GetPriority(state, follower.Key))
                .ThenByDescending(follower => follower.Value.MatchIndex)
                .ThenByDescending(follower => follower.Value.LastAnsweredRound)
                .Select(follower => follower.Key)).HeadOrNone()
            : None;

    /// <summary>A voter that has just failed is not unavailable yet. Its priority must not make the shutdown wait for it.</summary>
    private static bool IsKeepingUp(NodeState state, Role.Leader leader, NodeId voter) =>
        !state.Availability.Unavailable.Exists(unavailable => unavailable.Node == voter)
        && leader.Followers[voter].MatchIndex > LogIndex.Zero       // otherwise it has not answered this leader
        && leader.Health.Find(voter).ForAll(health => state.Now - health.LastAnswer < 3 * state.Options.HeartbeatInterval);

    /// <summary>The leader may have begun a transfer by itself. It rejects others until that one has ended.</summary>
    private static bool IsTransferring(NodeState state) =>
        state.Role is Role.Leader { Requests.Transfer.IsSome: true } || state.ForwardedRequests.UnresolvedTransfer.IsSome;

    private static string DescribeFailure(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Unknown => "not elected in time",
        RequestOutcome.Rejected rejected => rejected.Reason,
        _ => $"{outcome}",
    };

    /// <returns>False if another voter must be tried.</returns>
    private async Task<bool> TryTransferToAsync(NodeId target, CancellationToken cancellationToken)
    {
        logger.LeadershipTransferStarted(self, getState().CurrentTerm, target);
        try
        {
            var outcome = await transferLeadership(target, cancellationToken).ConfigureAwait(false);
            if (outcome is RequestOutcome.Done) logger.LeadershipTransferCompleted(self, target);
            else logger.LeadershipTransferFailed(self, target, DescribeFailure(outcome));
            return outcome is RequestOutcome.Done;
        }
        catch (OperationCanceledException)
        {
            logger.LeadershipTransferFailed(self, target, "timed out");
            return true;
        }
        catch (ObjectDisposedException stopped)
        {
            logger.LeadershipTransferFailed(self, target, stopped.Message);
            return true;
        }
    }
}

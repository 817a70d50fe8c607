namespace RxRaft.Verification.ModelChecking;

/// <summary>An action of one node, which leads from one state of the cluster to another.</summary>
/// <param name="Node">Index of the node.</param>
/// <param name="Kind">What happens at the node.</param>
/// <param name="Argument">Its meaning depends on <paramref name="Kind"/>, see <see cref="ActionKind"/>.</param>
/// <param name="IsDuplicated">Whether another copy of the delivered message stays in flight.</param>
/// <param name="CrashBeforeWrite">Number of the write, from 0, before which the node crashes; -1 if it does not crash.</param>
internal readonly record struct ModelAction(int Node, ActionKind Kind, int Argument, bool IsDuplicated, int CrashBeforeWrite)
{
    /// <summary>
    /// Amounts by which the action increases the counters of the state, see <see cref="StateEncoding.FaultCountersOffset"/>,
    /// <see cref="StateEncoding.RequestCountersOffset"/> and <see cref="StateEncoding.IdentityCountersOffset"/>.
    /// </summary>
    public (uint FaultCounters, uint RequestCounters, uint IdentityCounters) Cost
    {
        get
        {
            var faultCounters = Kind switch
            {
                ActionKind.ExpireDeadline when (DeadlineKind)Argument is DeadlineKind.Election or DeadlineKind.QuorumContact => 1u,
                ActionKind.RejectPreVote or ActionKind.RefuseConnection => 1u,
                ActionKind.ExpireDeadline
                    when (DeadlineKind)Argument is DeadlineKind.Heartbeat or DeadlineKind.HeartbeatAndRequestTimeout => 1u << 8,
                ActionKind.ExpireDeadline when (DeadlineKind)Argument == DeadlineKind.VoteRequestRetry => 1u << 24,
                ActionKind.Crash => 1u << 16,
                _ => 0u,
            };
            var requestCounters = Kind switch
            {
                ActionKind.Propose => 1u,
                ActionKind.Read => 1u << 8,
                ActionKind.ChangeMembership => 1u << 16,
                ActionKind.TransferLeadership => 1u << 24,
                _ => 0u,
            };
            var identityCounters = Kind switch
            {
                ActionKind.ExpireDeadline when (DeadlineKind)Argument == DeadlineKind.Discovery => 1u,
                ActionKind.Wipe => 1u << 8,
                ActionKind.ReturnDisk => 1u << 16,
                _ => 0u,
            };
            var furtherFaults = (IsDuplicated ? 1u << 24 : 0) + (CrashBeforeWrite >= 0 ? 1u << 16 : 0);
            return (faultCounters + furtherFaults, requestCounters, identityCounters);
        }
    }
}

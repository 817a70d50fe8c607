namespace RxRaft.Protocol;

/// <summary>Makes all nodes use the same timeouts, and changes them without letting two leases overlap.</summary>
/// <remarks>
/// §6.4.1. A follower that answers its leader promises not to vote for the minimum election timeout. So it uses the timeouts in the
/// leader's message, even if its log is behind, and stores the promise before it answers. The leader uses those of the configuration,
/// and changes them when all voters have been started with the same new ones.
/// </remarks>
internal static class AgreedTimeouts
{
    /// <summary>Sets the timeouts of a node that starts.</summary>
    public static Transition OnStart(NodeState state)
    {
        var (identity, timeouts) = (state.Identity, GetAgreed(state));
        var started = Set(state, timeouts);
        var needsNewDeadline = timeouts != identity.Info.Timeouts || identity.PromiseEnd > state.Now + timeouts.MinElectionTimeout;
        var waiting = needsNewDeadline ? started.ResetElectionDeadline() : started;
        return timeouts == identity.Info.Timeouts ? waiting.ToTransition() : Report(waiting);
    }

    /// <summary>Uses the timeouts that the cluster has agreed on, as far as this node knows.</summary>
    /// <remarks>Also called without a leader, so that an operator can raise timeouts that are too short for any election.</remarks>
    public static Transition UseAgreed(NodeState state) => Use(state, GetAgreed(state));

    /// <summary>Uses other timeouts from now on. Promises and leases from before keep their limits.</summary>
    public static Transition Use(NodeState state, Timeouts timeouts)
    {
        var (identity, old) = (state.Identity, state.Options);
        if (timeouts == identity.Info.Timeouts) return state.ToTransition();

        var lease = timeouts.ApplyTo(old).LeaseDuration;
        var changed = identity with
        {
            PromiseEnd = state.HasNoLeaderContact
                ? identity.PromiseEnd
                : MonotonicTime.Max(identity.PromiseEnd, state.LastLeaderContact + old.MinElectionTimeout),
            TimeoutChange = (state.Now, lease < old.LeaseDuration ? lease : old.LeaseDuration),
        };
        return Report(Set(state with { Identity = changed }, timeouts));
    }

    /// <summary>Changes the timeouts of a leader, if the voters have agreed on others.</summary>
    /// <remarks>
    /// One change at a time, and only directly after a quorum has answered: a shorter lease would otherwise have ended already.
    /// Not while the leader waits for an old lease, which the promises of its followers have to cover.
    /// </remarks>
    public static Transition UpdateLeader(NodeState state, Role.Leader leader)
    {
        var (identity, timeouts) = (state.Identity, GetAgreed(state));
        var canChange = leader.LastQuorumContact > identity.TimeoutChange.At && !state.Failover.DelaysLease
            && state.Now - leader.LastQuorumContact < timeouts.MinElectionTimeout / 2;
        return timeouts != identity.Info.Timeouts && canChange
            ? Use(state, timeouts).Then(Replication.SendHeartbeats, leader)
            : state.ToTransition();
    }

    /// <summary>Shortens the stored promise when no lease can rely on the longer one any more.</summary>
    public static NodeState ExpirePromise(NodeState state, IdentityState identity) =>
        state.Now >= identity.PromiseDeadline
            ? state.WithStored(identity.Stored with { PromisedTimeout = state.Options.MinElectionTimeout })
            : state;

    private static Timeouts GetAgreed(NodeState state)
    {
        var (metadata, configured) = (state.Configuration.Metadata, state.Identity.Info.ConfiguredTimeouts);
        return metadata.IsEmpty || metadata.Timeouts == configured || AreAllVotersConfiguredWith(state, configured)
            ? configured
            : metadata.Timeouts;
    }

    private static bool AreAllVotersConfiguredWith(NodeState state, Timeouts timeouts) =>
        state.GetOtherVoters().ForAll(voter =>
            state.Identity.Stored.Peers.Find(voter).Exists(peer => peer.ConfiguredTimeouts == timeouts));

    private static NodeState Set(NodeState state, Timeouts timeouts)
    {
        var stored = state.Identity.Stored;
        var promised = stored.PromisedTimeout > timeouts.MinElectionTimeout ? stored.PromisedTimeout : timeouts.MinElectionTimeout;
        return (state with { Options = timeouts.ApplyTo(state.Options) })
            .WithStored(stored with { Info = stored.Info with { Timeouts = timeouts }, PromisedTimeout = promised });
    }

    private static Transition Report(NodeState state) =>
        state.WithReason(new Reason.TimeoutsChanged(state.Identity.Info.Timeouts, state.Identity.Info.ConfiguredTimeouts));
}

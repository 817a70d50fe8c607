namespace RxRaft.Samples;

/// <summary>The time until a node acts by itself.</summary>
/// <param name="Name">What happens at zero, such as <c>election</c>.</param>
/// <param name="Remaining">The remaining time; negative if it is overdue.</param>
/// <param name="Maximum">The longest possible remaining time.</param>
internal sealed record Countdown(string Name, TimeSpan Remaining, TimeSpan Maximum)
{
    /// <summary>The remaining part of the maximum, from 0 to 1.</summary>
    public double RemainingFraction => Math.Clamp(Remaining / Maximum, 0, 1);

    /// <summary>The countdowns of a node, the most important first.</summary>
    /// <param name="getRemaining">Returns the time until a deadline of the node's clock.</param>
    public static Seq<Countdown> For(NodeState state, Func<MonotonicTime, TimeSpan> getRemaining) => state.Role switch
    {
        Role.Leader leader => Seq(
            new Countdown("lease", state.LeaseEnd.Map(getRemaining).IfNone(TimeSpan.Zero), state.Options.LeaseDuration),
            new Countdown("heartbeat", getRemaining(leader.HeartbeatDeadline), state.Options.HeartbeatInterval)),
        Role.Follower => Seq1(
            new Countdown("election", getRemaining(state.ElectionDeadline), state.Options.MaxElectionTimeout)),
        _ => Seq1(
            new Countdown("retry", getRemaining(state.ElectionDeadline), state.Options.MaxElectionTimeout)),
    };
}

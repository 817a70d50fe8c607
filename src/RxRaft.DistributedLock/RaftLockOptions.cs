using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>The group that keeps the locks, and how long the locks of this process outlive it.</summary>
public sealed class RaftLockOptions : RaftGroupOptions
{
    internal static readonly TimeSpan DefaultExpiry = TimeSpan.FromSeconds(10);

    /// <summary>Leaves room for later tokens in 63 bits.</summary>
    private const ulong MaxMinTerm = 9_000_000_000_000_000;

    /// <summary>Creates the default options. The voters keep no history for a feed, because the locks have no subscribers.</summary>
    public RaftLockOptions() => Settings = Settings with { Limits = Settings.Limits with { MaxFeedCommands = 1 } };

    /// <summary>The time after which the group frees the locks of this process if it is silent. 1 s to 1 h. Default: 10 s.</summary>
    /// <remarks>
    /// Locks are renewed in the background, so they can be held for any time. A holder keeps its lock through a fail-over or a pause of up
    /// to three quarters of this time, with the default <see cref="ProtocolSettings.ClockDriftBound"/>. Processes may use different values.
    /// </remarks>
    public TimeSpan Expiry { get; set; } = DefaultExpiry;

    internal IEnumerable<string> FindProblems()
    {
        if (Expiry < LockStateMachine.MinExpiry || Expiry > LockStateMachine.MaxExpiry)
            yield return $"Expiry is {Expiry}: set it to between 1 s and 1 h, and to several times the election timeout";
        if (Settings.ClockDriftBound is not (>= 0.01 and <= 0.5))
            yield return FormattableString.Invariant($"ClockDriftBound is {Settings.ClockDriftBound}: set it to between 0.01 and 0.5");
        if (Settings.MinTerm > MaxMinTerm)
            yield return FormattableString.Invariant(
                $"MinTerm is {Settings.MinTerm}: set it to a thousandth of the first fencing token, at most {MaxMinTerm}");
    }
}

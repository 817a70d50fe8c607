namespace RxRaft;

/// <summary>Estimates how many commands a node applies within <see cref="Budget"/>, as a pure function of its states.</summary>
/// <remarks>
/// Only the time in <c>Apply</c> counts, so a slow network or disk does not lower it. It grows only with the commands that were applied,
/// and returns to its initial value while it is not used, like the congestion window of TCP (RFC 2861): the next commands may be slower.
/// </remarks>
internal readonly record struct ApplyCapacity()
{
    public const int InitialCommands = 64;

    /// <summary>Twice the wait that shows saturation. With less, a far slower leader would not count as saturated, nor hand over.</summary>
    public static readonly TimeSpan Budget = TimeSpan.FromMilliseconds(500);

    /// <summary>Limits each increase, because a snapshot advances the applied index without applying commands.</summary>
    private const int MaxGrowth = 4;

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(1);

    /// <summary>At least 1.</summary>
    public int Commands => (int)Estimate;

    private double Estimate { get; init; } = InitialCommands;

    private MonotonicTime Time { get; init; }

    private LogIndex LastApplied { get; init; }

    private bool IsApplying { get; init; }

    /// <summary>The time for which the state machine has had work since <see cref="LastApplied"/>.</summary>
    private TimeSpan BusyTime { get; init; }

    /// <param name="state">The node after a step.</param>
    /// <param name="isInUse">Whether commands wait because of the estimate.</param>
    public ApplyCapacity Observe(NodeState state, bool isInUse)
    {
        var elapsed = state.Now - Time;
        var next = IsApplying ? this with { BusyTime = BusyTime + elapsed } : isInUse ? this : Forget(elapsed);
        if (state.LastApplied > LastApplied) next = next.Measure(state.LastApplied.Value - LastApplied.Value);
        return next with { Time = state.Now, LastApplied = state.LastApplied, IsApplying = state.LastApplied < state.CommitIndex };
    }

    private ApplyCapacity Forget(TimeSpan idleTime) =>
        this with { Estimate = InitialCommands + (Estimate - InitialCommands) * (Memory / (Memory + idleTime)) };

    /// <remarks>The estimate stands for work of one budget. With the new work added, it is scaled to one budget again.</remarks>
    private ApplyCapacity Measure(ulong entries)
    {
        var estimate = (Estimate + entries) * (Budget / (Budget + BusyTime));
        return this with { Estimate = Math.Clamp(estimate, 1, MaxGrowth * Estimate), BusyTime = TimeSpan.Zero };
    }
}

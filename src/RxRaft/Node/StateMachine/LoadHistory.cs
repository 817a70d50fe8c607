using System.Collections.Generic;
using System.Linq;
using static RxRaft.StateMachineSample;

namespace RxRaft;

/// <summary>The load of a state machine, as a pure function of its samples. Times are in sample intervals.</summary>
internal sealed record LoadHistory
{
    private const int WindowLength = 2 * Second;
    private const int LateAfter = Second / 4;
    private const int BlockedAfter = Second;
    private const int StalledAfter = 2 * Second;
    private const int MaxExpectedStall = 10 * 60 * Second;      // of work on the whole state
    private const int MaxRecovery = 10 * Second;

    /// <summary>Any follower is saturated while it catches up. That must not keep a preferred leader waiting for long.</summary>
    private const int SaturationMemory = 10 * Second;

    public static readonly LoadHistory Idle = new();

    public StateMachineSample Latest => Samples[0];

    public bool IsBlocked => TimeWithoutProgress >= BlockedAfter;

    /// <summary>Whether the latest sample is the first one at which the current work counts as blocked.</summary>
    public bool HasJustBlocked => TimeWithoutProgress == BlockedAfter;

    /// <summary>The newest first: the window, and the earlier samples that show which of its work is late.</summary>
    private StateMachineSample[] Samples { get; init; } = [.. Enumerable.Repeat(Initial, WindowLength + LateAfter)];

    private long TimeWithoutProgress { get; init; }

    private long BlockedUntil { get; init; }

    private long SaturatedUntil { get; init; }

    private IEnumerable<StateMachineSample> Window => Samples.Take(WindowLength);

    /// <summary>The number of samples in the window that are under load.</summary>
    private int BusyCount { get; init; }

    private int LateCount => Window.Where((sample, age) => sample.Position.CompletedCount < Samples[age + LateAfter].QueuedCount).Count();

    private bool IsSaturated => Latest.IsBusy && !IsBlocked && BusyCount >= WindowLength * 7 / 8 && LateCount >= WindowLength / 4;

    private StateMachineLoad Load =>
        Latest.Time < BlockedUntil ? StateMachineLoad.Blocked
        : Latest.Time < SaturatedUntil ? StateMachineLoad.Saturated
        : BusyCount >= WindowLength / 4 ? StateMachineLoad.Busy
        : StateMachineLoad.Low;

    public LoadHistory Add(StateMachineSample sample) => SlideWindow(sample).RememberBlocking().RememberSaturation();

    /// <param name="blockedWork">The work that ran when <see cref="HasJustBlocked"/> was last true.</param>
    public ApplyStatus GetStatus(StalledWork? blockedWork)
    {
        var stall = TimeWithoutProgress >= StalledAfter ? blockedWork : null;
        if (stall is not null && TimeWithoutProgress >= MaxExpectedStall) stall = stall with { IsExpected = false };
        return new(Load, IsSaturated, Optional(stall));
    }

    private LoadHistory SlideWindow(StateMachineSample sample) => this with
    {
        Samples = [sample, .. Samples.AsSpan(..^1)],
        BusyCount = BusyCount + (sample.IsUnderLoad ? 1 : 0) - (Samples[WindowLength - 1].IsUnderLoad ? 1 : 0),
        TimeWithoutProgress = sample.IsBusy && sample.Position == Latest.Position ? TimeWithoutProgress + 1 : 0,
    };

    /// <remarks>A command that is slow everywhere ends first at some node. That must not make this node a better leader.</remarks>
    private LoadHistory RememberBlocking()
    {
        var recoveryEnd = Latest.Time + Math.Min(TimeWithoutProgress, MaxRecovery);
        return IsBlocked ? this with { BlockedUntil = Math.Max(BlockedUntil, recoveryEnd) } : this;
    }

    private LoadHistory RememberSaturation() => IsSaturated ? this with { SaturatedUntil = Latest.Time + SaturationMemory } : this;
}

namespace RxRaft;

/// <summary>The <see cref="StateMachineProgress"/> at one moment.</summary>
/// <param name="Time">Counted in sample intervals, so that a pause of the whole process is not taken for a stall.</param>
/// <param name="QueuedCount">The number of work items so far, including the completed ones.</param>
/// <param name="Position">Changes whenever the state machine makes progress.</param>
internal sealed record StateMachineSample(
    long Time, long QueuedCount, (long CompletedCount, StateMachineActivity Activity, LogIndex Index) Position)
{
    /// <summary>About one second, in the unit of <see cref="Time"/>.</summary>
    public const int Second = 16;

    public static readonly StateMachineSample Initial = new(0, 0, default);

    /// <summary>The <see cref="Time"/> of the latest sample that has shown work or progress.</summary>
    public long LastWorkTime { get; init; }

    public bool IsBusy => Position.CompletedCount < QueuedCount;

    /// <summary>Whether it is busy with work that says something about its speed. The check of a replay runs only once.</summary>
    public bool IsUnderLoad => IsBusy && Position.Activity != StateMachineActivity.CheckingReplay;
}

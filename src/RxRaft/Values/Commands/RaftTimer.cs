namespace RxRaft;

/// <summary>A command that the leader proposes when its time has come. Immutable.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <remarks>See <see cref="RaftStateMachine{TState}.GetNextTimer"/>. The default value has no command.</remarks>
public readonly record struct RaftTimer<TState>
{
    /// <summary>Creates a timer for the end of a duration. It does not depend on any wall clock.</summary>
    /// <param name="elapsedTime">The command gets at least this <see cref="ApplyContext.ElapsedTime"/>.</param>
    /// <param name="command">Not null.</param>
    public RaftTimer(TimeSpan elapsedTime, ICommand<TState> command) => AtElapsedTime = (elapsedTime, command);

    /// <summary>Creates a timer for a wall-clock time. It waits until the wall clocks of a majority of the voters have agreed.</summary>
    /// <param name="wallClock">The command is proposed when <see cref="ApplyContext.WallClock"/> is at least this.</param>
    /// <param name="command">Not null.</param>
    public RaftTimer(DateTimeOffset wallClock, ICommand<TState> command) => AtWallClock = (wallClock, command);

    /// <summary>The command that waits for an elapsed time; null if there is none.</summary>
    public (TimeSpan ElapsedTime, ICommand<TState> Command)? AtElapsedTime { get; private init; }

    /// <summary>The command that waits for a wall-clock time; null if there is none.</summary>
    public (DateTimeOffset Time, ICommand<TState> Command)? AtWallClock { get; private init; }

    internal bool IsEmpty => AtElapsedTime is null && AtWallClock is null;

    /// <summary>Returns the command that waits for a clock, with its deadline in ticks, if that has come; otherwise null.</summary>
    internal (long Due, ICommand<TState> Command)? FindDue(TimerKind clock, ApplyContext context)
    {
        if (clock == TimerKind.WallClock)
            return AtWallClock?.Time <= context.WallClock ? (AtWallClock.Value.Time.UtcTicks, AtWallClock.Value.Command) : null;

        var (time, command) = AtElapsedTime ?? default;
        return AtElapsedTime?.ElapsedTime <= context.ElapsedTime ? (time.Ticks, command) : null;
    }

    /// <summary>Combines the next timers of two queues: the earlier one, or this one if they are due together.</summary>
    /// <remarks>An elapsed time cannot be compared with a wall-clock time, so one timer of each kind is kept.</remarks>
    internal RaftTimer<TState> Or(RaftTimer<TState> other) => new()
    {
        AtElapsedTime = other.AtElapsedTime?.ElapsedTime < AtElapsedTime?.ElapsedTime
            ? other.AtElapsedTime
            : AtElapsedTime ?? other.AtElapsedTime,
        AtWallClock = other.AtWallClock?.Time < AtWallClock?.Time ? other.AtWallClock : AtWallClock ?? other.AtWallClock,
    };
}

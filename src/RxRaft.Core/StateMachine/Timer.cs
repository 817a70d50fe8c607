namespace RxRaft;

/// <summary>A command that the leader proposes when its time has come. Immutable.</summary>
/// <typeparam name="TCommand">The commands of the state machine.</typeparam>
/// <remarks>See <see cref="IStateMachine{TState, TCommand, TResult}.GetNextTimer"/>.</remarks>
public readonly record struct Timer<TCommand>
{
    /// <summary>Creates a timer for the end of a duration. It does not depend on any wall clock.</summary>
    /// <param name="elapsedTime">The command gets at least this <see cref="ApplyContext.ElapsedTime"/>.</param>
    /// <param name="command">Not null.</param>
    public Timer(TimeSpan elapsedTime, TCommand command) => AtElapsedTime = (elapsedTime, command);

    /// <summary>Creates a timer for a wall-clock time. It waits until the wall clocks of a majority of the voters have agreed.</summary>
    /// <param name="wallClock">The command is proposed when <see cref="ApplyContext.WallClock"/> is at least this.</param>
    /// <param name="command">Not null.</param>
    public Timer(DateTimeOffset wallClock, TCommand command) => AtWallClock = (wallClock, command);

    /// <summary>The command that waits for an elapsed time, if there is one.</summary>
    public Option<(TimeSpan ElapsedTime, TCommand Command)> AtElapsedTime { get; private init; }

    /// <summary>The command that waits for a wall-clock time, if there is one.</summary>
    public Option<(DateTimeOffset Time, TCommand Command)> AtWallClock { get; private init; }

    /// <summary>Combines the next timers of two queues: the earlier one, or this one if they are due together.</summary>
    /// <remarks>An elapsed time cannot be compared with a wall-clock time, so one timer of each kind is kept.</remarks>
    public Timer<TCommand> Or(Timer<TCommand> other) =>
        new() { AtElapsedTime = GetEarlier(AtElapsedTime, other.AtElapsedTime), AtWallClock = GetEarlier(AtWallClock, other.AtWallClock) };

    private static Option<(T Due, TCommand)> GetEarlier<T>(Option<(T Due, TCommand)> first, Option<(T Due, TCommand)> second)
        where T : IComparable<T> =>
        (first.Case, second.Case) is (ValueTuple<T, TCommand> one, ValueTuple<T, TCommand> other)
            ? one.Item1.CompareTo(other.Item1) <= 0 ? first : second
            : first | second;
}

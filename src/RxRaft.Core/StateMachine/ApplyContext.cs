using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>The feature level, time and index of a command. They are the same at every node, and in every replay.</summary>
/// <remarks>A unit test gets one from <c>stateMachine.CreateContext()</c> in RxRaft.Testing. The default value has level 1.</remarks>
public readonly record struct ApplyContext
{
    internal ApplyContext(int featureLevel, TimeSpan elapsedTime, LogIndex index) =>
        (FeatureLevel, ElapsedTime, Index) = (featureLevel, elapsedTime, index);

    /// <summary>
    /// The version of the rules that apply to the command, from 1. It never decreases. See <c>RaftStateMachine.MaxFeatureLevel</c>.
    /// </summary>
    public int FeatureLevel { get => field + 1; init => field = value - 1; }   // so that the default value has level 1

    /// <summary>
    /// The replicated clock when the leader appended the command. Only differences have a meaning. Leaders measure it with their monotonic
    /// clocks, so it never goes back and never runs faster than those. It falls behind when leaders change or restart. A lock that ends at
    /// <c>ElapsedTime + duration</c> may therefore last longer, but does not end early.
    /// </summary>
    public TimeSpan ElapsedTime { get; init; }

    /// <summary>The index of the command's entry. It grows with each command, but goes back when all voters lose data.</summary>
    /// <remarks>So it is no id: use <c>context.NewId()</c> for that.</remarks>
    public LogIndex Index { get; init; }

    /// <summary>The term of the command's entry. Together with the index, in this order, it can serve as a fencing token.</summary>
    /// <remarks>It grows also after a restore, a recovery or a wipe of all voters: see <see cref="ProtocolOptions.MinTerm"/>.</remarks>
    public Term Term { get; init; }

    /// <summary>The time at which the leader appended the command, in UTC and in whole milliseconds. For calendar deadlines.</summary>
    /// <remarks>
    /// It comes from a wall clock with which a majority of the voters agrees within 2 s, so one wrong clock of three does no harm. It can
    /// go backwards, and it advances while the whole cluster is down. Measure durations with <see cref="ElapsedTime"/>.
    /// If the leader has seen no agreement since its start, the wall clock may be wrong: see <see cref="AlarmKind.WallClockDisagrees"/>.
    /// </remarks>
    public DateTimeOffset WallClock { get; init; }

    /// <summary>Whether RxRaft's own rules of a library level apply to the command. For the state machines of its packages.</summary>
    [Experimental("RXRAFT001")]
    public bool HasLibraryLevel(int level) => LibraryLevel >= level;

    /// <summary>The library level of the command, from 1.</summary>
    /// <remarks>An application may store the text or the members of a context, so neither must depend on it.</remarks>
    [JsonIgnore]
    internal int LibraryLevel { get => field + 1; init => field = value - 1; }

    /// <summary>Whether a leader only tries the command of a timer, to find the next one. The outcome is thrown away.</summary>
    internal bool IsLookahead { get; init; }
}

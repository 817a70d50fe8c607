namespace RxRaft.Protocol;

/// <summary>How well the state machine of a node keeps up with its work, as the runtime has measured it.</summary>
/// <param name="Load">The load of the last seconds.</param>
/// <param name="IsSaturated">
/// Whether it makes progress, but had work nearly all of the last 2 s, and work often waited for a quarter of a second or longer.
/// </param>
/// <param name="Stall">The work that has not ended for 2 s; none while the state machine makes progress.</param>
[Experimental("RXRAFT001")]
public sealed record ApplyStatus(StateMachineLoad Load, bool IsSaturated, Option<StalledWork> Stall)
{
    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(ApplyStatus? other) =>
        other is not null && Load == other.Load && IsSaturated == other.IsSaturated && Stall.IsSameAs(other.Stall);

    /// <inheritdoc/>
    public override int GetHashCode() => Load.GetHashCode();

    /// <summary>The status after a start.</summary>
    public static readonly ApplyStatus Initial = new(StateMachineLoad.Low, IsSaturated: false, None);
}

/// <summary>Work that blocks a state machine.</summary>
/// <param name="Index">The entry that the work belongs to; zero for work that other nodes do not do, such as a read.</param>
/// <param name="Description">An English noun phrase for the log, such as <c>the command at #7 (Add 5)</c>.</param>
[Experimental("RXRAFT001")]
public sealed record StalledWork(LogIndex Index, string Description)
{
    /// <summary>Whether the duration is normal, because the work reads or converts the whole state. It then raises no alarm.</summary>
    public bool IsExpected { get; init; }

    /// <summary>Whether it is the node's own check of its replay. While that is expected, it is no reason to hand over.</summary>
    public bool IsReplayCheck { get; init; }
}

/// <summary>What a follower reports about its state machine and its leader work.</summary>
/// <param name="LastApplied">Inclusive: the last index that it has applied.</param>
/// <param name="Load">Its load.</param>
[Experimental("RXRAFT001")]
public readonly record struct ApplyProgress(LogIndex LastApplied, StateMachineLoad Load)
{
    /// <summary>Whether its leader work or the command of a timer hangs, so that it could not start that work again.</summary>
    public bool HasStuckWork { get; init; }
}

/// <summary>The load of a state machine, including its reads.</summary>
/// <remarks>The numbers are part of the formats of messages and journals, and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum StateMachineLoad
{
    /// <summary>It had work for less than a quarter of the last 2 s.</summary>
    Low = 0,

    /// <summary>It had more work than that.</summary>
    Busy = 1,

    /// <summary>It was saturated within 10 s: see <see cref="ApplyStatus.IsSaturated"/>.</summary>
    Saturated = 2,

    /// <summary>
    /// The node should not become leader: it is shutting down, or its state machine has stopped or has made no progress for 1 s. After
    /// such a pause, this value stays for as long as the pause took, at most 10 s.
    /// </summary>
    Blocked = 3,
}

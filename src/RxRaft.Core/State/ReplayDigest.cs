namespace RxRaft.Protocol;

/// <summary>What a node has computed from its log. After a restart, the replay of that log must arrive at the same states.</summary>
/// <param name="LastApplied">The entry after which the states were read.</param>
/// <param name="StateMachines">One digest for each active state machine.</param>
[Experimental("RXRAFT001")]
public sealed record ReplayDigest(LogPosition LastApplied, Seq<StateMachineDigest> StateMachines)
{
    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(ReplayDigest? other) =>
        other is not null && LastApplied == other.LastApplied && StateMachines.HasSameItems(other.StateMachines);

    /// <inheritdoc/>
    public override int GetHashCode() => LastApplied.GetHashCode();
}

/// <summary>The digests of one state.</summary>
/// <param name="StateMachine">The name of the state machine.</param>
/// <param name="Schema">Of the declarations of its types.</param>
/// <param name="Value">Of its objects. Comparable only between programs with the same <paramref name="Schema"/>.</param>
/// <param name="Data">Of what its serializer writes, in any order. Comparable between all programs.</param>
[Experimental("RXRAFT001")]
public sealed record StateMachineDigest(string StateMachine, ulong Schema, ulong Value, ulong Data);

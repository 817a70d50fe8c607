using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>The digests of a node's states after one entry. Other nodes, and a replay after a restart, must reach these states.</summary>
/// <param name="LastApplied">The entry after which the states were read.</param>
/// <param name="StateMachines">At most one digest for each active state machine.</param>
[Experimental("RXRAFT001")]
public sealed record StateDigest(LogPosition LastApplied, Seq<StateMachineDigest> StateMachines)
{
    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(StateDigest? other) =>
        other is not null && LastApplied == other.LastApplied && StateMachines.HasSameItems(other.StateMachines);

    /// <inheritdoc/>
    public override int GetHashCode() => LastApplied.GetHashCode();

    /// <summary>Returns the digests of the objects, and the index.</summary>
    public override string ToString() =>
        $"{string.Join('+', StateMachines.Map(digest => TextFormat.Invariant($"{digest.Value:x16}")))} at {LastApplied.Index}";

    /// <summary>Returns the digest of a state machine; null if there is none.</summary>
    internal StateMachineDigest? Find(string stateMachine) =>
        StateMachines.Find(digest => digest.StateMachine == stateMachine).Case as StateMachineDigest;
}

/// <summary>The digests of one state.</summary>
/// <param name="StateMachine">The name of the state machine.</param>
/// <param name="Contract">A hash of the state's stored names and types. Digests are comparable if this or the schema is equal.</param>
/// <param name="Schema">A hash of the C# declarations of the state's types.</param>
/// <param name="Value">A hash of the state's objects. It is comparable only between states with the same <paramref name="Schema"/>.</param>
/// <param name="Data">A hash of the stored data, which is what the state's serializer writes.</param>
[Experimental("RXRAFT001")]
public sealed record StateMachineDigest(string StateMachine, ulong Contract, ulong Schema, ulong Value, ulong Data)
{
    /// <summary>Like <see cref="Data"/>, but 1.2 and 1.20 are the same number. 0 in a digest of RxRaft 0.1.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Content { get; init; }

    internal DigestComparison CompareWith(StateMachineDigest other) =>
        CompareWith(other.Contract, other.Schema, () => other.Value, () => (other.Data, other.Content));

    /// <summary>Compares with another state of the same state machine.</summary>
    /// <remarks>Each function reads a whole state, so usually only one of them is called.</remarks>
    internal DigestComparison CompareWith(ulong contract, ulong schema, Func<ulong> getValue, Func<(ulong, ulong)> getData)
    {
        var hasSameTypes = schema == Schema;
        if (contract != Contract && !hasSameTypes) return DigestComparison.NotComparable;

        // Equal objects can be written differently, as by a newer serializer.
        if (hasSameTypes && getValue() == Value) return DigestComparison.Same;

        var (data, content) = getData();
        var hasSameContent = content == Content && Content != 0;
        if (data != Data) return hasSameContent ? DigestComparison.Same : DigestComparison.DifferentData;

        return hasSameTypes ? DigestComparison.DifferentObjects : DigestComparison.Same;
    }
}

/// <summary>The result of comparing the digests of two states.</summary>
internal enum DigestComparison
{
    /// <summary>The types and the contracts differ, as after a change that was accepted on purpose.</summary>
    NotComparable,

    Same,

    /// <summary>The objects differ, but their stored data does not. A correct release can be the cause, so no node stops.</summary>
    DifferentObjects,

    /// <summary>The stored data differs, which proves that one of the states is wrong.</summary>
    DifferentData,
}

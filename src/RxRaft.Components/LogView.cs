namespace RxRaft.Components;

/// <summary>The log of a node: a row in a <see cref="LogTable"/>. Indexes begin at 1 and are inclusive.</summary>
/// <param name="Node">The name of the node.</param>
/// <param name="CompactedIndex">The last entry that only the snapshot contains, or 0.</param>
/// <param name="CommitIndex">The last entry that this node knows to be committed, or 0.</param>
/// <param name="Entries">At least the entries in the visible columns.</param>
[Experimental("RXRAFT003")]
public sealed record LogView(string Node, ulong CompactedIndex, ulong CommitIndex, IReadOnlyList<EntryView> Entries);

/// <summary>An entry of a log.</summary>
/// <param name="Index">Its index.</param>
/// <param name="Term">The term in which a leader created it.</param>
/// <param name="Description">Its content in a few words.</param>
/// <param name="IsConfiguration">Whether it contains a configuration. Such entries are round.</param>
[Experimental("RXRAFT003")]
public sealed record EntryView(ulong Index, ulong Term, string Description, bool IsConfiguration);

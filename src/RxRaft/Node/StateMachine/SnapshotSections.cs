using System.Buffers;
using System.Collections.Generic;

namespace RxRaft;

/// <summary>Joins the states of several state machines in one snapshot.</summary>
/// <remarks>
/// Each section has the <see cref="ReplicatedStateFormat"/>. There is one for each of the <see cref="ClusterMetadata.ActiveMachines"/>
/// of the snapshot's configuration, in that order. Each but the first is followed by its length (8 bytes, little-endian).
/// </remarks>
internal static class SnapshotSections
{
    /// <returns>The stored results that were left out, of the first section that has any.</returns>
    public static Option<DroppedResults> Write(IReadOnlyList<IStateCopy> states, IBufferWriter<byte> writer)
    {
        if (states is []) return None;

        var dropped = states[0].Write(writer);
        for (var i = 1; i < states.Count; i++) SnapshotBytes.WriteLastBlock(writer, section => dropped |= states[i].Write(section));
        return dropped;
    }

    /// <exception cref="InvariantViolationException">The snapshot is not complete.</exception>
    public static ReadOnlySequence<byte>[] Split(ReadOnlySequence<byte> snapshot, int count)
    {
        var sections = new ReadOnlySequence<byte>[count];
        for (var i = count - 1; i > 0; i--)
        {
            sections[i] = SnapshotBytes.GetLastBlock(snapshot);
            snapshot = snapshot.Slice(0, sections[i].Start);
        }

        if (count > 0) sections[0] = snapshot;
        return sections;
    }
}

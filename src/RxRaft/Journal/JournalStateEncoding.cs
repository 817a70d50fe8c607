using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Recording;

/// <summary>Encodes the state of a node for a journal: completely, as a digest, or as a short checksum.</summary>
internal static class JournalStateEncoding
{
    /// <summary>Writes a record with the whole state.</summary>
    /// <param name="checkpoint">The message. This method sets the fields that depend on the state or are constant.</param>
    /// <param name="state">The state.</param>
    /// <param name="buffer">The buffer to which the record is appended.</param>
    public static void WriteCheckpoint(Journals.Checkpoint checkpoint, NodeState state, ByteWriter buffer)
    {
        checkpoint.Format         = JournalRecordFormat.Version;
        checkpoint.LibraryVersion = ProgramVersion.OfLibrary;
        checkpoint.NodeId         = state.Self.Value;
        checkpoint.State          = UnsafeByteOperations.UnsafeWrap(JournalJson.Write(state));
        var start = JournalRecordFormat.BeginRecord(JournalRecordType.Checkpoint, checkpoint, buffer);
        buffer.WriteEntries(state.Log.EntriesAfter(state.Log.Base.Index));
        JournalRecordFormat.EndRecord(start, buffer);
    }

    /// <summary>Computes a digest of a state: the first 8 bytes of a SHA-256.</summary>
    /// <param name="state">The state.</param>
    /// <param name="entriesAfter">The digest covers the log entries after this index.</param>
    public static ulong ComputeDigest(NodeState state, LogIndex entriesAfter)
    {
        var buffer = new ByteWriter();
        buffer.WriteBytes(JournalJson.Write(state));
        buffer.WriteEntries(state.Log.EntriesAfter(entriesAfter));
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(buffer.Written, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }

    /// <summary>Computes a short checksum of the values that almost every step changes.</summary>
    public static uint ComputeChecksum(NodeState state)
    {
        var (log, last) = (state.Log, state.LastLog);
        var crc = Checksum.Append(0, state.CurrentTerm.Value);
        crc = Checksum.Append(crc, state.VotedFor.IfNone(default(NodeId)).Value);
        crc = Checksum.Append(crc, last.Term.Value);
        crc = Checksum.Append(crc, last.Index.Value);
        crc = Checksum.Append(crc, log.Base.Index.Value);
        crc = Checksum.Append(crc, state.CommitIndex.Value);
        crc = Checksum.Append(crc, state.LastApplied.Value);
        crc = Checksum.Append(crc, state.DurableIndex.Value);
        crc = Checksum.Append(crc, state.Round.Value);
        crc = Checksum.Append(crc, GetRoleNumber(state.Role));
        crc = Checksum.Append(crc, (ulong)state.ElectionDeadline.SinceStart.Ticks);
        crc = Checksum.Append(crc, (ulong)state.NextDeadline.SinceStart.Ticks);
        return Checksum.Append(crc, state.Randomness.State);
    }

    private static ulong GetRoleNumber(Role role) => role switch
    {
        Role.Follower => 0,
        Role.PreCandidate => 1,
        Role.Candidate => 2,
        Role.Leader => 3,
    };
}

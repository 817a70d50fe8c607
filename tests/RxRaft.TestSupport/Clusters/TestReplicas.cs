using System.Buffers;
using System.Collections.Generic;

namespace RxRaft.TestSupport;

/// <summary>The state machine of one node of a <see cref="TestCluster"/>, with the bytes of its snapshots.</summary>
public interface ITestReplica
{
    /// <summary>Forgets the state, as in a crash. The snapshots stay.</summary>
    void Reset();

    void Apply(LogEntry entry);

    /// <returns>The size in bytes.</returns>
    long TakeSnapshot(LogPosition last);

    void RestoreSnapshot(Snapshot snapshot);

    ReadOnlyMemory<byte> ReadChunk(Effect.SendSnapshotChunk chunk);

    void WriteChunk(Effect.WriteSnapshotChunk chunk);

    /// <summary>Returns the number of stored bytes.</summary>
    long GetSize(Snapshot snapshot);
}

/// <summary>Runs the <see cref="TextStateMachine"/>, with real snapshots.</summary>
public sealed class TextReplica : ITestReplica
{
    private readonly Dictionary<LogPosition, byte[]> snapshots = [];

    internal ReplicatedState<string> State { get; private set; } = ReplicatedState.CreateInitial(TextStateMachine.Instance);

    public void Reset() => State = ReplicatedState.CreateInitial(TextStateMachine.Instance);

    public void Apply(LogEntry entry) => State = TextStateMachine.Instance.Apply(State, entry).Replica;

    public long TakeSnapshot(LogPosition last)
    {
        var buffer = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, State, buffer);
        snapshots[last] = buffer.WrittenSpan.ToArray();
        return buffer.WrittenCount;
    }

    public void RestoreSnapshot(Snapshot snapshot)
    {
        var read = ReplicatedStateFormat.Read(TextStateMachine.Instance, GetBytes(snapshot));
        State = read.ToBuilder(snapshot, StateMachineLevel.Main).ReplicatedState;
        Requirements.Require(snapshot.LastIncluded.Index == State.LastApplied);
    }

    public ReadOnlyMemory<byte> ReadChunk(Effect.SendSnapshotChunk chunk) =>
        GetBytes(chunk.Snapshot).AsMemory((int)chunk.Offset, chunk.Length);

    public void WriteChunk(Effect.WriteSnapshotChunk chunk)
    {
        var written = chunk.Offset == 0 ? [] : GetBytes(chunk.Snapshot);
        Requirements.Require(chunk.Offset == written.Length);
        snapshots[chunk.Snapshot.LastIncluded] = [.. written, .. chunk.Data.Span];
    }

    public long GetSize(Snapshot snapshot) => GetBytes(snapshot).Length;

    private byte[] GetBytes(Snapshot snapshot) => snapshots.GetValueOrDefault(snapshot.LastIncluded, []);
}

/// <summary>A state of which only the size matters. The bytes of its snapshots are zeros.</summary>
public sealed class SizedReplica(long size) : ITestReplica
{
    /// <summary>Enough for any chunk or command.</summary>
    public static readonly ReadOnlyMemory<byte> Zeros = new byte[1 << 20];

    public void Reset() { }

    public void Apply(LogEntry entry) { }

    public long TakeSnapshot(LogPosition last) => size;

    public void RestoreSnapshot(Snapshot snapshot) { }

    public ReadOnlyMemory<byte> ReadChunk(Effect.SendSnapshotChunk chunk) => Zeros[..chunk.Length];

    public void WriteChunk(Effect.WriteSnapshotChunk chunk) { }

    public long GetSize(Snapshot snapshot) => snapshot.Size;
}

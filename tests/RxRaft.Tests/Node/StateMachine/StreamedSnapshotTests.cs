using System.Buffers;
using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Tests;

/// <summary>A snapshot is written and read in small pieces, so its bytes need no memory.</summary>
public sealed class StreamedSnapshotTests
{
    private static readonly ImmutableDictionary<string, string> State =
        Enumerable.Range(0, 500).ToImmutableDictionary(i => $"key {i}", i => new string((char)('a' + i % 26), 10_000 + i));

    private static readonly ReplicatedState<ImmutableDictionary<string, string>> Replica =
        ReplicatedState.CreateInitial(new Texts()) with { State = State };

    [Fact]
    public void Json_state_is_written_without_a_buffer_of_its_size()
    {
        var writer = new DiscardingWriter();
        ReplicatedStateFormat.Write(new Texts(), Replica, writer);      // creates the contracts of the serializer

        var before = GC.GetAllocatedBytesForCurrentThread();
        ReplicatedStateFormat.Write(new Texts(), Replica, writer);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500_000);
    }

    [Fact]
    public void Json_state_is_read_in_blocks_of_which_few_are_kept()
    {
        var bytes = InMemorySnapshots.CaptureBytes(writer => ReplicatedStateFormat.Write(new Texts(), Replica, writer));
        var (longestRead, bytesRead) = (0, 0L);
        using var stream = new SnapshotStream(bytes.Length, (offset, length) =>
        {
            (longestRead, bytesRead) = (Math.Max(longestRead, length), bytesRead + length);
            return bytes.Slice((int)offset, length);
        });

        var read = ReplicatedStateFormat.Read(new Texts(), stream.AsLazySequence(), out _);

        Assert.Equal(State.OrderBy(item => item.Key, StringComparer.Ordinal), read.State.OrderBy(item => item.Key, StringComparer.Ordinal));
        Assert.Equal(SnapshotChecksums.BlockSize, longestRead);
        Assert.InRange(bytesRead, bytes.Length, 1.1 * bytes.Length);
    }

    [Fact]
    public void Json_after_the_state_is_rejected()
    {
        using var stream = new MemoryStream("{} 1"u8.ToArray());

        Assert.ThrowsAny<JsonException>(() => new Texts().StateSerializer.DeserializeSequence(stream.AsLazySequence()));
    }

    private sealed class Texts : PlainStateMachine<ImmutableDictionary<string, string>, string, int>
    {
        public override ImmutableDictionary<string, string> InitialState => ImmutableDictionary<string, string>.Empty;

        public override (ImmutableDictionary<string, string> State, int Result) Apply(
            ImmutableDictionary<string, string> state, string command, ApplyContext context) => (state, 0);
    }

    private sealed class DiscardingWriter : IBufferWriter<byte>
    {
        private readonly byte[] buffer = new byte[1 << 16];

        public void Advance(int count) { }

        public Memory<byte> GetMemory(int sizeHint = 0) => buffer;

        public Span<byte> GetSpan(int sizeHint = 0) => buffer;
    }
}

using System.Buffers;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>§6.3: a snapshot contains the idempotency keys, in little space.</summary>
public class KeyQueueFormatTests
{
    private const int ChunkLength = KeyQueue.ChunkLength;

    private static readonly ISerializer<RaftResult> Results = TextResults.CreateSerializer(TextStateMachine.Instance.ResultFormat);

    private readonly IndexedKeyQueue queue = new(Ms(100), featureLevel: 1);
    private readonly Random random = new(1);
    private RaftResult? unreadable;

    [Theory]
    [InlineData(3)]
    [InlineData(5_000)]     // several groups in a chunk
    public void Keys_are_read_back_from_each_snapshot_while_they_arrive_and_expire(int resultLength)
    {
        foreach (var (added, removed) in new[] { (1_400, 0), (0, 0), (136, 200), (600, 824), (1, 1_112) })
        {
            Add(added, resultLength);
            for (var i = 0; i < removed; i++) queue.RemoveFirst();

            var bytes = new SequenceReader<byte>(new(Write(out _)));
            var read = KeyQueueFormat.Read(CreateOutcomes(), ref bytes);

            Assert.Equal(GetKeys(queue.ToImmutable()), GetKeys(read));
            Assert.True(bytes.End);
        }
    }

    [Fact]
    public void Dropped_result_is_reported_by_each_snapshot()
    {
        Add(ChunkLength, resultLength: 10);
        unreadable = ((RequestOutcome<RaftResult>.Applied)queue.ToImmutable()[7].Outcome.Expand(featureLevel: 1)).Result;

        Write(out var first);
        Write(out var second);

        Assert.Equal((1, 1), (first, second));
    }

    [Fact]
    public void Key_with_a_short_result_takes_little_more_than_its_hash()
    {
        Add(10 * ChunkLength);

        Assert.InRange(Write(out _).Length / (double)queue.Count, 16, 18);
    }

    private static KeyedResult[] GetKeys(KeyQueue keys) => [.. Enumerable.Range(0, keys.Count).Select(i => keys[i])];

    private void Add(int count, int resultLength = 3)
    {
        for (var i = 0; i < count; i++)
        {
            var time = queue.Count == 0 ? Ms(5) : queue.ToImmutable()[queue.Count - 1].AppliedAt + Ms(i % 100 == 0 ? 1 : 0);
            var result = random.GetString("0123456789", resultLength);
            queue.Add(new((ulong)random.NextInt64(), (ulong)random.NextInt64(), time, new(TextResults.Applied(result))));
        }
    }

    private StoredOutcomeFormat CreateOutcomes() => new(Results, 1, (result, _) =>
    {
        if (result == unreadable) throw new FormatException();
    });

    private byte[] Write(out int droppedCount)
    {
        var (buffer, outcomes) = (new ArrayBufferWriter<byte>(), CreateOutcomes());
        KeyQueueFormat.Write(buffer, outcomes, queue.ToImmutable());
        droppedCount = outcomes.Dropped.Match(dropped => dropped.Count, 0);
        return buffer.WrittenSpan.ToArray();
    }
}

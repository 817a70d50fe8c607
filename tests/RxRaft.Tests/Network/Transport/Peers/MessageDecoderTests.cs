using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

public sealed class MessageDecoderTests
{
    private const int MaxFrameBytes = 1 << 10;
    private const int MaxEntries = MaxFrameBytes / 32;

    private static readonly RaftMessage Vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);

    /// <summary>An entry of two bytes needs much more memory.</summary>
    [Fact]
    public void Batch_has_at_most_as_many_entries_as_one_frame_may_have()
    {
        var bytes = Enumerable.Repeat(EncodeNoops(MaxEntries), 20).SelectMany(frame => frame).Concat(TestFrames.Encode(Vote)).ToArray();
        Assert.InRange(bytes.Length, 1, 2_000);

        var batches = ReadBatches(bytes);

        Assert.Equal(20 * MaxEntries, batches.Sum(CountEntries));
        Assert.All(batches, batch => Assert.InRange(CountEntries(batch), 0, MaxEntries));
        Assert.Equal(Vote, batches[^1][^1].Message);
    }

    [Fact]
    public void Frames_received_together_form_one_batch_up_to_this_limit()
    {
        Assert.Equal([30], GetBatchSizes([.. Enumerable.Repeat(EncodeNoops(1), 30).SelectMany(frame => frame)]));
        Assert.Equal([2, 1], GetBatchSizes([.. EncodeNoops(MaxEntries - 1), .. EncodeNoops(1), .. TestFrames.Encode(Vote)]));
        Assert.Equal([2], GetBatchSizes([.. EncodeNoops(MaxEntries - 1), .. EncodeNoops(1)]));
    }

    private static int[] GetBatchSizes(byte[] bytes) => ReadBatches(bytes).Map(batch => batch.Count).ToArray();

    private static Seq<Seq<Input.Receive>> ReadBatches(byte[] bytes)
    {
        var (frames, monitor) = (new FrameBuffer(), new TransportMonitor(() => MonotonicTime.Zero));
        var decoder = new MessageDecoder(new(2), MaxFrameBytes, monitor, new VirtualNetwork().Start(TestTransport.S1).Transport.Operators);
        bytes.CopyTo(frames.GetFreeSpace());
        frames.Advance(bytes.Length);

        var batches = new List<Seq<Input.Receive>> { decoder.Decode(frames) };
        while (decoder.HasLeftFrames) batches.Add(decoder.Decode(frames));

        Assert.Equal((bytes.Length, true), (monitor.Counters.BytesReceived, frames.IsEmpty));
        Assert.Equal(monitor.Counters.FramesReceived, batches.Sum(batch => batch.Count));
        return toSeq(batches).Strict();
    }

    private static byte[] EncodeNoops(int count) => TestFrames.Encode(new RaftMessage.AppendEntries(
        new(1), new(1), LogPosition.Zero,
        [.. Enumerable.Range(1, count).Select(index => new LogEntry(new(new(1), LogIndex.Zero + index), Payload.Noop.Instance))],
        LogIndex.Zero));

    private static int CountEntries(Seq<Input.Receive> batch) =>
        batch.Sum(received => received.Message is RaftMessage.AppendEntries append ? append.Entries.Count : 0);
}

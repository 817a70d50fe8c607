using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>
/// Reads random bytes, and valid frames in which bytes were changed, removed, inserted or mixed with other frames. Reading must
/// end with messages, without a message, or with an <see cref="InvalidFrameException"/>. A message from a changed frame can be
/// written, and reads the same again.
/// </summary>
internal static class TransportFuzz
{
    private const int MaxFrameBytes = 64 << 10;
    private const long MaxAllocatedBytes = 40L * MaxFrameBytes;

    /// <summary>Reads as many inputs as there are cases.</summary>
    /// <returns>The numbers of messages that were read, of messages that were skipped, and of inputs that were rejected.</returns>
    /// <exception cref="InvalidOperationException">A case failed. The message contains its seed, number and input.</exception>
    public static (long Read, long Skipped, long Rejected) Run(long cases, long seed)
    {
        var (read, skipped, rejected) = (0L, 0L, 0L);
        var samples = CreateMessages().Select(Write).ToArray();
        for (var number = 0L; number < cases; number++)
        {
            var random = new Random(unchecked((int)(seed * 1_000_003 + number)));
            var bytes  = CreateInput(random, samples);
            try
            {
                ReadAll(bytes, ref read, ref skipped);
            }
            catch (InvalidFrameException)
            {
                rejected++;
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException(
                    $"Seed {seed}, case {number}, {Convert.ToHexString(bytes)}: {failure.Message}", failure);
            }
        }

        return (read, skipped, rejected);
    }

    private static void ReadAll(byte[] bytes, ref long read, ref long skipped)
    {
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        var reader   = new MessageReader(MaxFrameBytes);
        var rest     = new ReadOnlySequence<byte>(bytes);
        var messages = new List<RaftMessage>();
        while (FrameHeader.TryReadFrame(ref rest, MaxFrameBytes, out var header, out var body, out var attachment))
            if (reader.Read(header.Kind, body, attachment) is { } message) messages.Add(message);
            else skipped++;

        var allocated = GC.GetAllocatedBytesForCurrentThread() - allocatedBefore;
        if (allocated > MaxAllocatedBytes)
            throw new InvalidOperationException($"{allocated} bytes of memory were allocated for {bytes.Length} bytes of input");

        foreach (var message in messages) CheckRoundTrip(message);
        read += messages.Count;
    }

    private static void CheckRoundTrip(RaftMessage message)
    {
        var buffer = new ByteWriter();
        if (!new MessageWriter(MaxFrameBytes).TryWrite(message, buffer)) return;     // near the limit: the input was encoded shorter

        var rest = new ReadOnlySequence<byte>(buffer.WrittenMemory);
        FrameHeader.TryReadFrame(ref rest, MaxFrameBytes, out var header, out var body, out var attachment);
        var copy   = new MessageReader(MaxFrameBytes).Read(header.Kind, body, attachment);
        var isSame = message is RaftMessage.InstallSnapshot first && copy is RaftMessage.InstallSnapshot second
            ? first.Data.Span.SequenceEqual(second.Data.Span) && first with { Data = default } == second with { Data = default }
            : message == copy;
        if (!isSame) throw new InvalidOperationException($"{message} was written and then read as {copy}");
    }

    private static byte[] CreateInput(Random random, byte[][] samples)
    {
        if (random.Next(10) == 0) return CreateRandomBody(random, samples);

        var bytes = samples[random.Next(samples.Length)].ToList();
        for (var changes = random.Next(1, 5); changes > 0 && bytes.Count > 0; changes--)
        {
            var offset = random.Next(4) == 0
                ? random.Next(Math.Min(FrameHeader.HeaderLength, bytes.Count))
                : random.Next(bytes.Count);
            switch (random.Next(6))
            {
                case 0: bytes[offset] ^= (byte)(1 << random.Next(8)); break;
                case 1: bytes[offset] = (byte)random.Next(256); break;
                case 2: bytes[offset] = random.Next(2) == 0 ? (byte)0xff : (byte)0; break;
                case 3: bytes.Insert(offset, (byte)random.Next(256)); break;
                case 4: bytes.RemoveRange(offset, random.Next(Math.Min(8, bytes.Count - offset)) + 1); break;
                default: bytes.InsertRange(offset, samples[random.Next(samples.Length)].Take(random.Next(40))); break;
            }
        }

        return CorrectLength(random, bytes);
    }

    /// <summary>Corrects a length in the header, except in one case of five, so that the reader does not stop at the length.</summary>
    private static byte[] CorrectLength(Random random, List<byte> bytes)
    {
        var result = bytes.ToArray();
        if (result.Length < FrameHeader.HeaderLength || random.Next(5) == 0) return result;

        var attachmentLength = BitConverter.ToUInt32(result, 4);
        var contentLength    = result.Length - FrameHeader.HeaderLength;
        var messageLength    = BitConverter.ToUInt32(result, 0);
        var wasAttachmentChanged = attachmentLength > 0 && random.Next(4) > 0;
        if (wasAttachmentChanged) BitConverter.TryWriteBytes(result.AsSpan(4), (uint)Math.Max(0, contentLength - messageLength));
        else BitConverter.TryWriteBytes(result.AsSpan(0), (uint)Math.Max(0, contentLength - attachmentLength));
        return result;
    }

    /// <summary>Returns a valid header with random bytes.</summary>
    private static byte[] CreateRandomBody(Random random, byte[][] samples)
    {
        var bytes = new byte[random.Next(200)];
        random.NextBytes(bytes);
        return [.. samples[random.Next(samples.Length)].Take(FrameHeader.HeaderLength), .. bytes];
    }

    private static byte[] Write(RaftMessage message)
    {
        var buffer = new ByteWriter();
        new MessageWriter(MaxFrameBytes).TryWrite(message, buffer);
        return buffer.WrittenMemory.ToArray();
    }

    private static RaftMessage[] CreateMessages()
    {
        var (term, round, last) = (new Term(5), new Round(300), new LogPosition(new(4), new(1_000)));
        var joint   = new ClusterConfiguration.Joint(
            NodeSet.Of(new NodeId(1), new NodeId(2)), NodeSet.Of(new NodeId(3)), NodeSet.Of(new NodeId(4)));
        var entries = toSeq(Enumerable.Range(1, 40)
            .Select(n => new LogEntry(new(new(5), new(1_000 + (ulong)n)), CreatePayload(n, joint)))).Strict();
        return
        [
            new RaftMessage.AppendEntries(term, round, last, entries, new(900)),
            new RaftMessage.AppendEntries(term, round, last, entries.Take(2).Strict(), new(900)),
            new RaftMessage.AppendEntries(term, round, last, [], new(900)),
            new RaftMessage.AppendEntriesReply(term, round, new AppendResult.Conflict(last)),
            new RaftMessage.InstallSnapshot(term, round, new(last, joint, 1_000), 10, new byte[50]),
            new RaftMessage.InstallSnapshotReply(term, round, last, 60, Installed: true),
            new RaftMessage.PreVote(term, round, last),
            new RaftMessage.RequestVote(term, last, round),
            new RaftMessage.ReadIndexReply(term, round, new LogIndex(9)),
            new RaftMessage.Forward(term, toSeq(Enumerable.Range(1, 5).Select(_ => new Proposal(CreatePayload(1, joint)))).Strict()),
            new RaftMessage.ForwardReply(term, new(new(17), 4), new RequestOutcome.Rejected(RejectionCause.TooLarge, "limit")),
        ];
    }

    private static Payload CreatePayload(int n, ClusterConfiguration configuration) => (n % 13) switch
    {
        3 => Payload.Noop.Instance,
        5 => new Payload.OpenSession(new(SessionId.None, (ulong)n * 77_777), 100),
        7 => new Payload.Configure(configuration),
        _ when n % 20 == 0 => new Payload.ClockTick(new(n)),
        _ when n == 21 => Payload.CheckState.Instance,
        _ when n == 22 => new Payload.ClaimStream("orders", new(17)),
        _ => new Payload.Command(new(new((ulong)n / 14), (ulong)n), FirstUnanswered: 1, new byte[n])
        {
            TimeSincePrevious = new(n % 11 == 0 ? n : 0),
            WallClock = n % 17 == 0 ? n : 0,
            Key = n > 24 ? new((ulong)n, TimeSpan.FromMinutes(5), MaxKeys: 100) : null,
        },
    };
}

using System.Buffers.Binary;
using System.IO;
using RxRaft.Recording;
using RxRaft.Storage;
using static LanguageExt.Prelude;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Samples.Playground;

/// <summary>The index of one file of a journal, or of a <see cref="ClusterJournal"/>: for viewers that jump to any step.</summary>
/// <remarks>
/// Reading it verifies all checksums and decodes the checkpoints, but decodes no input and replays nothing. It accepts any bytes: the
/// index covers the records before the first <see cref="Problem"/>. Use it, and its runs, on one thread.
/// </remarks>
internal sealed class JournalIndex
{
    private const long MaxTicks = 36_500 * TimeSpan.TicksPerDay;        // sums of times from a crafted file must not overflow

    private readonly ReadOnlyMemory<byte> bytes;
    private readonly JournalReader reader;
    private readonly List<IndexedRun> runs = [];
    private readonly List<JournalEvent> events = [];
    private readonly Dictionary<ulong, IndexedRun> currentRuns = [];
    private Journals.ClusterHeader? header;
    private long lastTicks;

    /// <summary>Creates an empty index. <see cref="ReadRecords"/> fills it.</summary>
    /// <param name="name">The name of the file, for messages.</param>
    /// <param name="bytes">The whole file. It must not change afterwards.</param>
    public JournalIndex(string name, ReadOnlyMemory<byte> bytes)
    {
        (Name, this.bytes) = (name, bytes);
        reader = new(name, bytes);
        IsCluster = bytes.Span.StartsWith(JournalRecordFormat.ClusterMagic);
        IsJournal = IsCluster || bytes.Span.StartsWith(JournalRecordFormat.Magic);
        BytesRead = IsJournal ? JournalRecordFormat.Magic.Length : 0;
        if (!IsJournal) Problem = bytes.IsEmpty ? $"{name} is empty" : $"{name} is not a journal of RxRaft";
    }

    /// <summary>The name of the file.</summary>
    public string Name { get; }

    /// <summary>Whether the file begins like a journal of either kind.</summary>
    public bool IsJournal { get; }

    /// <summary>Whether it is a <see cref="ClusterJournal"/>.</summary>
    public bool IsCluster { get; }

    /// <summary>The length of the part that the index covers so far.</summary>
    public int BytesRead { get; private set; }

    /// <summary>Why the rest of the file cannot be read, with the name of the file and without a full stop; otherwise null.</summary>
    public string? Problem { get; private set; }

    /// <summary>The runs, in the order of the file: one in the journal of a node, one for each start in a cluster journal.</summary>
    public IReadOnlyList<IndexedRun> Runs => runs;

    /// <summary>The other events of a cluster journal, in the order of the file.</summary>
    public IReadOnlyList<JournalEvent> Events => events;

    /// <summary>The title of a cluster journal; otherwise null.</summary>
    public string? Title => header?.Title;

    /// <summary>The failure of the run in a cluster journal; otherwise null.</summary>
    public string? Failure => header?.Failure is { Length: > 0 } failure ? failure : null;

    /// <summary>
    /// Whether a cluster ran a variant of <see cref="Raft.Step"/>. Its states are replayed exactly, but not its effects and reasons.
    /// </summary>
    public bool IsVariant => header is { IsVariant: true };

    /// <summary>Adds the next records to the index, and returns whether more remain.</summary>
    /// <param name="minBytes">It stops after the first record with which it has read so many bytes, and after each checkpoint.</param>
    public bool ReadRecords(int minBytes)
    {
        var (start, runCount) = (BytesRead, runs.Count);
        try
        {
            while (Problem is null && BytesRead < bytes.Length)
            {
                if (reader.TryReadBodyAt(BytesRead) is not { } body) break;

                AddRecord(body.Span);
                BytesRead += JournalRecordFormat.HeaderLength + body.Length;
                if (BytesRead - start >= minBytes || runs.Count > runCount) return true;
            }

            if (BytesRead < bytes.Length || runs.Count == 0)
                Problem ??= TextFormat.Invariant($"{Name} is cut off after byte {BytesRead}, as when its process is killed");
        }
        catch (Exception exception)         // a crafted state can fail in the constructor of any of its parts
        {
            Problem = exception is StorageCorruptionException or StorageUnusableException
                ? exception.Message
                : TextFormat.Invariant($"{Name} is damaged at byte {BytesRead}: {exception.Message.TrimEnd('.')}");
        }

        return false;
    }

    private void AddRecord(ReadOnlySpan<byte> body)
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(body[1..]);
        if (length > body.Length - JournalRecordFormat.MessageOffset) throw new InvalidDataException("a message longer than its record");

        var message = body.Slice(JournalRecordFormat.MessageOffset, (int)length);
        switch ((JournalRecordType)body[0])
        {
            case JournalRecordType.Step when runs.Count > 0:
                var step = StepSummary.Read(message);
                var run = IsCluster ? currentRuns.GetValueOrDefault(step.ClusterNode) : runs[0];
                if (run is not { HasStopped: false }) throw new InvalidDataException("a step of a node that is not running");
                run.AddStep(BytesRead, AdvanceTime(IsCluster ? step.ClusterTime : step.Time), step);
                break;
            case JournalRecordType.Digest or JournalRecordType.End when !IsCluster && runs.Count > 0:
                runs[0].AddDigest(BytesRead, isEnd: body[0] == (byte)JournalRecordType.End);
                break;
            case JournalRecordType.Checkpoint when IsCluster ? header is not null : runs.Count == 0:
                if (IsCluster || HasKnownFormat(message)) AddRun((DecodedJournalRecord.Checkpoint)reader.DecodeAt(BytesRead));
                break;
            case JournalRecordType.ClusterHeader when IsCluster && header is null:
                if (HasKnownFormat(message)) header = Journals.ClusterHeader.Parser.ParseFrom(message);
                break;
            case JournalRecordType.ClusterEvent when header is not null:
                AddEvent(Journals.ClusterEvent.Parser.ParseFrom(message));
                break;
            default: throw new InvalidDataException($"a record of type {body[0]}, which does not belong there");
        }
    }

    /// <summary>Checks the first record of a file.</summary>
    private bool HasKnownFormat(ReadOnlySpan<byte> message)
    {
        if (JournalReader.FindFormatProblem(message) is { } problem) Problem = $"{Name} {problem}";
        return Problem is null;
    }

    private void AddRun(DecodedJournalRecord.Checkpoint checkpoint)
    {
        var time = AdvanceTime(IsCluster ? checkpoint.Message.StartTime : checkpoint.State.Now.SinceStart.Ticks);
        runs.Add(currentRuns[checkpoint.State.Self.Value] = new(Name, reader, checkpoint, time));
    }

    private void AddEvent(Journals.ClusterEvent item) => events.Add(new(
        Enum.IsDefined((JournalEventKind)item.Kind) ? (JournalEventKind)item.Kind : JournalEventKind.Unknown, BytesRead,
        new(AdvanceTime(item.Time)), item.HasNode ? new NodeId(item.Node) : null, item.Text,
        toSeq(item.CutLinks.Chunk(2).Select(link => (new NodeId(link[0]), new NodeId(link[^1]))).ToArray())));

    private long AdvanceTime(long ticks) => lastTicks = Math.Clamp(ticks, lastTicks, MaxTicks);
}

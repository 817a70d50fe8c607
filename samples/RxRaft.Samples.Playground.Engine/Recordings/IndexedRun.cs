using RxRaft.Recording;
using static LanguageExt.Prelude;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Samples.Playground;

/// <summary>A checkpoint of a node and the steps after it, which are replayed on demand from the nearest known state.</summary>
/// <remarks>
/// Position 0 is the checkpoint, position 1 the first step. Known states are the checkpoint, those that the journal has saved about
/// once in 1,000 steps, and every 32nd of each replay. Commands from a saved state have their length, but consist of zeros. No content
/// of the file causes an exception: see <see cref="Problem"/>. Use it on one thread, after its index is complete.
/// </remarks>
internal sealed class IndexedRun
{
    private const int StateInterval = 32;
    private const int RecentCount = 256;

    /// <summary>A digest costs as much as a hundred steps, and more with large entries. Each step has a checksum, too.</summary>
    private const int MinStepsBetweenDigests = 1_000;
    private const int MaxDigestBytes = 256 << 10;

    private readonly string file;
    private readonly JournalReader reader;
    private readonly NodeState firstState;
    private readonly List<int> offsets;
    private readonly List<long> times;
    private readonly List<ulong> senders = [0];
    private readonly List<int> savedPositions = [0];
    private readonly Dictionary<int, int> digestOffsets = [];
    private readonly Dictionary<int, NodeState> knownStates = [];
    private readonly (int Position, ReplayedStep? Step)[] recentSteps = new (int, ReplayedStep?)[RecentCount];
    private readonly (int Position, DecodedJournalRecord.Step? Record)[] recentRecords = new (int, DecodedJournalRecord.Step?)[RecentCount];
    private NodeState verifiedState;
    private int verifiedPosition;
    private int nextDigestPosition;
    private int problemPosition = int.MaxValue;

    internal IndexedRun(string file, JournalReader reader, DecodedJournalRecord.Checkpoint checkpoint, long ticks)
    {
        var message = checkpoint.Message;
        (this.file, this.reader, offsets, times) = (file, reader, [(int)checkpoint.Offset], [ticks]);
        firstState = verifiedState = knownStates[0] = checkpoint.State;
        (IsNodeStart, FirstStep, DroppedSteps) = (message.IsRunStart, message.Step, message.DroppedSteps);
        WrittenAt = DateTimeOffset.FromUnixTimeMilliseconds(message.UnixMilliseconds);
        ClockStart = new(message.StartTime);
    }

    /// <summary>The node.</summary>
    public NodeId Node => firstState.Self;

    /// <summary>Whether the node started at position 0.</summary>
    public bool IsNodeStart { get; }

    /// <summary>The number of steps from the start of the node to position 0.</summary>
    public ulong FirstStep { get; }

    /// <summary>The number of steps just before position 0 that were not recorded, because there were too many.</summary>
    public ulong DroppedSteps { get; }

    /// <summary>The time at which the file of a node was created.</summary>
    public DateTimeOffset WrittenAt { get; }

    /// <summary>The wall-clock time since 1970 at which the node's clock showed zero.</summary>
    public TimeSpan ClockStart { get; }

    /// <summary>The number of positions: the steps and the checkpoint.</summary>
    public int Count => offsets.Count;

    /// <summary>Whether the file of a node says that it has stopped after the last step.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>Whether the last step has halted the node.</summary>
    public bool HasHalted { get; private set; }

    /// <summary>The earliest difference from the recording that any replay has found so far, without a full stop; otherwise null.</summary>
    /// <remarks>The replay continues after it, and returns to the recording at the next saved state.</remarks>
    public string? Problem { get; private set; }

    /// <summary>Gets the step at a position, from 0 to <see cref="Count"/> exclusive.</summary>
    public ReplayedStep this[int position]
    {
        get
        {
            if (position == 0) return new(null, null, new(firstState, [], []), null);
            if (FindRecentStep(position) is { } recent) return recent;

            var start = FindKnownState(position - 1);
            var step = Replay(start + 1, FindRecentStep(start)?.Transition.State ?? GetKnownState(start));
            for (var next = start + 2; next <= position; next++) step = Replay(next, step.Transition.State);
            return step;
        }
    }

    /// <summary>Returns the time of a position: on the node's clock, or simulated time in a cluster journal. It never decreases.</summary>
    public TimeSpan GetTime(int position) => new(times[position]);

    /// <summary>Returns the offset of a position's record in the file, in bytes.</summary>
    public int GetOffset(int position) => offsets[position];

    /// <summary>Returns the sender if the input at a position is a message, without decoding it; otherwise null.</summary>
    public NodeId? GetSender(int position) => senders[position] is var sender and not 0 ? new NodeId(sender) : null;

    /// <summary>Returns the input at a position, without a replay; null at position 0, and if it cannot be decoded.</summary>
    public Input? GetInput(int position) => position == 0 ? null : Decode(position)?.Input;

    /// <summary>Returns the last position, up to the given one, from which a replay can begin.</summary>
    public int FindKnownState(int position)
    {
        var saved = savedPositions.BinarySearch(position) is var found && found >= 0 ? position : savedPositions[~found - 1];
        for (; position > saved && position % StateInterval != 0; position--)
            if (FindRecentStep(position) is not null) return position;
        while (position > saved && !knownStates.ContainsKey(position)) position -= StateInterval;
        return Math.Max(position, saved);
    }

    /// <summary>
    /// Replays one more step of a pass from the checkpoint to the end, and returns whether steps remain. The pass makes states known
    /// everywhere, and also checks recorded digests: one in 1,000 steps and the last one, unless they cover over 256 KiB of entries.
    /// </summary>
    public bool VerifyNextStep()
    {
        if (verifiedPosition == Count - 1) return false;

        verifiedState = Replay(++verifiedPosition, verifiedState).Transition.State;
        var isLast = verifiedPosition == Count - 1;
        if ((isLast || verifiedPosition >= nextDigestPosition) && digestOffsets.TryGetValue(verifiedPosition, out var offset))
            VerifyDigest(offset);
        return !isLast;
    }

    internal void AddStep(int offset, long ticks, in StepSummary step)
    {
        if (step.HasSavedState) savedPositions.Add(Count);
        offsets.Add(offset);
        times.Add(ticks);
        senders.Add(step.Sender);
        HasHalted = !step.HasChecksum;
    }

    internal void AddDigest(int offset, bool isEnd) => (digestOffsets[Count - 1], HasStopped) = (offset, HasStopped || isEnd);

    private ReplayedStep? FindRecentStep(int position) =>
        recentSteps[position % RecentCount] is var recent && recent.Position == position ? recent.Step : null;

    private DecodedJournalRecord.Step? Decode(int position)
    {
        ref var recent = ref recentRecords[position % RecentCount];
        try
        {
            if (recent.Position != position) recent = (position, (DecodedJournalRecord.Step)reader.DecodeAt(offsets[position]));
            return recent.Record;
        }
        catch (Exception exception)
        {
            Report(position, $"the input cannot be read ({exception.Message})");
            return null;
        }
    }

    private ReplayedStep Replay(int position, NodeState before)
    {
        var record = Decode(position);
        var (transition, failure) = (new Transition(before, [], []), record is null ? "its input cannot be read" : null);
        try
        {
            if (record is not null) transition = Raft.Step(before, record.Input);
        }
        catch (Exception exception)
        {
            failure = exception.Message;
        }

        var checksum = failure is null ? Some(JournalStateEncoding.ComputeChecksum(transition.State)) : None;
        if (record is not null && (record.StateAfter is { IsVariant: true } || !record.StateChecksum.IsSameAs(checksum)))
        {
            if (record.StateAfter is not { IsVariant: true }) Report(position, failure ?? "the checksum of the state differs");
            if (record.StateAfter is not null) transition = transition with { State = LoadSavedState(position) ?? transition.State };
        }

        var step = new ReplayedStep(before, record?.Input, transition, failure);
        recentSteps[position % RecentCount] = (position, step);
        if (position % StateInterval == 0 || record?.StateAfter is not null) knownStates[position] = transition.State;
        return step;
    }

    private NodeState GetKnownState(int position) =>
        knownStates.TryGetValue(position, out var state) ? state : knownStates[position] = LoadSavedState(position) ?? firstState;

    /// <summary>Decodes a saved state. Its older entries come from the saved states before it, as far back as its log reaches.</summary>
    private NodeState? LoadSavedState(int position)
    {
        try
        {
            var parts = new Stack<Journals.SavedState>([Decode(position)!.StateAfter!]);
            var state = JournalJson.Read<NodeState>(parts.Peek().State.Span);
            var (log, first) = (JournalJson.PrepareForAppend(state.Log), state.Log.Base.Index.Value);
            for (var number = savedPositions.BinarySearch(position) - 1; parts.Peek().KeptThrough > first; number--)
            {
                if (knownStates.TryGetValue(savedPositions[number], out var earlier))
                {
                    log = earlier.Log;
                    break;
                }

                parts.Push(Decode(savedPositions[number])!.StateAfter!);
            }

            log = parts.Aggregate(log, (sum, part) =>
            {
                var (entries, kept) = (reader.DecodeEntries(part), Math.Max(part.KeptThrough, first));
                var compacted = (int)(kept - part.KeptThrough);
                return sum.TruncateAfter(new(kept)).Append(entries.Slice(compacted, entries.Count - compacted));
            });
            state = state with { Log = log.WithSnapshot(state.Log.Snapshot, state.Log.Base) };
            if (!Decode(position)!.StateChecksum.Is(JournalStateEncoding.ComputeChecksum(state)))
                Report(position, "the checksum of the saved state differs");
            return state;
        }
        catch (Exception exception)
        {
            Report(position, $"the saved state cannot be read ({exception.Message})");
            return null;
        }
    }

    private void VerifyDigest(int offset)
    {
        try
        {
            var (digest, log) = ((DecodedJournalRecord.Digest)reader.DecodeAt(offset), verifiedState.Log);
            nextDigestPosition = verifiedPosition + MinStepsBetweenDigests;
            if (log.Size - log.GetSizeUpTo(digest.EntriesAfter) <= MaxDigestBytes
                && JournalStateEncoding.ComputeDigest(verifiedState, digest.EntriesAfter) != digest.Value)
                Report(verifiedPosition, "the digest of the state differs");
        }
        catch (Exception exception)
        {
            Report(verifiedPosition, $"the digest cannot be compared ({exception.Message})");
        }
    }

    private void Report(int position, string problem)
    {
        if (position >= problemPosition) return;

        problemPosition = position;
        Problem = TextFormat.Invariant(
            $"The replay of {Node} differs from {file} at step {FirstStep + (ulong)position}: {problem.TrimEnd('.')}");
    }
}

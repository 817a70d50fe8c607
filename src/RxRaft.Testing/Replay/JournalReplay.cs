using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Replays the journal of a node: runs the algorithm again on the recorded inputs.</summary>
[Experimental("RXRAFT001")]
public static class JournalReplay
{
    /// <summary>Replays a journal step by step, and checks each result against the recording.</summary>
    /// <param name="path">A journal file, or a directory with the files of one journal.</param>
    /// <param name="step">The algorithm. By default <see cref="Raft.Step"/>.</param>
    /// <returns>
    /// The events of the replay. They are computed lazily, and again for each enumeration. After a difference the replay
    /// continues with the next file that begins with a recorded state.
    /// </returns>
    /// <exception cref="FileNotFoundException">The file does not exist, or the directory has no journal.</exception>
    /// <exception cref="StorageCorruptionException">A file is damaged. Thrown by the enumeration.</exception>
    /// <exception cref="StorageUnusableException">A file needs another version of RxRaft. Thrown by the enumeration.</exception>
    public static IEnumerable<ReplayEvent> Run(string path, Func<NodeState, Input, Transition>? step = null) =>
        Run(ReadRecords(FindFiles(path)), step ?? Raft.Step);

    /// <summary>Finds the first step in which two versions of the algorithm differ for the inputs of a journal.</summary>
    /// <param name="path">A journal file, or a directory with the files of one journal.</param>
    /// <param name="first">One version, such as <see cref="Raft.Step"/>.</param>
    /// <param name="second">The other version.</param>
    /// <returns>The first difference; none if there is no difference.</returns>
    /// <inheritdoc cref="Run(string, Func{NodeState, Input, Transition})" path="/*[not(self::param)]"/>
    public static Option<JournalDifference> Compare(
        string path, Func<NodeState, Input, Transition> first, Func<NodeState, Input, Transition> second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        return JournalComparison.FindFirstDifference(ReadRecords(FindFiles(path)), first, second);
    }

    /// <summary>Returns the files of a journal in their order.</summary>
    internal static Seq<string> FindFiles(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        if (File.Exists(path)) return Seq1(path);
        if (!Directory.Exists(path)) throw new FileNotFoundException($"There is no file or directory '{path}'", path);

        var files = Directory.GetFiles(path).Where(file => JournalRecordFormat.ParseFileNumber(Path.GetFileName(file)).IsSome)
            .Order(StringComparer.Ordinal).ToArray();
        return files.Length > 0
            ? toSeq(files)
            : throw new FileNotFoundException(
                $"There is no journal in '{path}': no file has a name like {JournalRecordFormat.GetFileName(1)}", path);
    }

    private static IEnumerable<(string File, DecodedJournalRecord Record)> ReadRecords(Seq<string> files) =>
        files.SelectMany(file => new JournalReader(file, ReadFile(file)).Read().Select(record => (file, record)));

    /// <summary>Reads a file that a running node may write or delete meanwhile. On Windows, a reader has to allow both.</summary>
    private static byte[] ReadFile(string path)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    internal static IEnumerable<ReplayEvent> Run(
        IEnumerable<(string File, DecodedJournalRecord Record)> records, Func<NodeState, Input, Transition> step)
    {
        var replay = new ReplayState(step);
        foreach (var (file, record) in records)
            if (replay.Process(file, record) is { } replayEvent) yield return replay.Explain(replayEvent);
    }

    /// <summary>The current state of a replay.</summary>
    private sealed class ReplayState(Func<NodeState, Input, Transition> step)
    {
        private NodeState? state;                               // null before the first checkpoint, and after a difference
        private ulong stepNumber;
        private bool hasEnded;                                  // the node has stopped
        private string? recordingRelease;

        /// <summary>Adds the likely cause to a difference, if another release has recorded the steps.</summary>
        public ReplayEvent Explain(ReplayEvent replayEvent)
        {
            if (replayEvent is not ReplayEvent.Diverged diverged || recordingRelease is null || recordingRelease == LibraryRelease.Own)
                return replayEvent;

            var cause = $"RxRaft {recordingRelease} has recorded it, and {LibraryRelease.Own} may take other steps";
            return diverged with { Description = $"{diverged.Description}. {cause}: replay it with {recordingRelease}" };
        }

        /// <summary>Processes a record. Returns null if there is nothing to report.</summary>
        public ReplayEvent? Process(string file, DecodedJournalRecord record) => record switch
        {
            DecodedJournalRecord.Checkpoint checkpoint => ProcessCheckpoint(file, checkpoint),
            DecodedJournalRecord.Step recordedStep when state is { } before => ProcessStep(file, recordedStep, before),
            DecodedJournalRecord.Digest digest when state is { } current => ProcessDigest(file, digest, current),
            DecodedJournalRecord.TornEnd torn => new ReplayEvent.Torn(stepNumber, file, torn.Offset, torn.Length),
            DecodedJournalRecord.Step or DecodedJournalRecord.Digest => null,
        };

        /// <summary>Processes the recorded state at the beginning of a file.</summary>
        private ReplayEvent? ProcessCheckpoint(string file, DecodedJournalRecord.Checkpoint checkpoint)
        {
            var message        = checkpoint.Message;
            var previousState  = hasEnded || message.IsRunStart ? null : state;           // null if a new run of the node begins
            var lastBeforeDrop = message.Step - Math.Min(message.DroppedSteps, message.Step);
            var missingSteps   = previousState is not null && lastBeforeDrop > stepNumber ? lastBeforeDrop - stepNumber : 0;
            var hasNoGap       = message.DroppedSteps == 0 && message.Step == stepNumber;
            (state, stepNumber, hasEnded) = (checkpoint.State, message.Step, false);
            recordingRelease = LibraryLevels.ParseRelease(message.LibraryVersion);
            if (previousState is null || !hasNoGap)
                return new ReplayEvent.StateLoaded(
                    stepNumber, file, checkpoint.Offset, checkpoint.State, message.IsRunStart, message.DroppedSteps, message.LibraryVersion,
                    DateTimeOffset.FromUnixTimeMilliseconds(message.UnixMilliseconds))
                {
                    MissingSteps = missingSteps,
                };

            return NodeStateComparison.AreEqual(previousState, checkpoint.State)
                ? null
                : new ReplayEvent.Diverged(stepNumber, file, checkpoint.Offset,
                    $"the next file continues from another state: {DescribeFirstDifference(checkpoint.State, previousState)}");
        }

        private ReplayEvent ProcessStep(string file, DecodedJournalRecord.Step recordedStep, NodeState before)
        {
            stepNumber++;
            try
            {
                var transition = step(before, recordedStep.Input);
                var checksum   = JournalStateEncoding.ComputeChecksum(transition.State);
                state = transition.State;
                if (recordedStep.StateChecksum.Is(checksum))
                    return new ReplayEvent.Stepped(stepNumber, file, recordedStep.Offset, before, recordedStep.Input, transition);

                state = null;
                return new ReplayEvent.Diverged(stepNumber, file, recordedStep.Offset, recordedStep.StateChecksum.Match(
                    recorded => TextFormat.Invariant(
                        $"the checksum of the state is 0x{checksum:x8}, but 0x{recorded:x8} was recorded"),
                    () => "the node halted on this step, but the replay does not"));
            }
            catch (Exception failure)
            {
                if (recordedStep.StateChecksum.IsNone)
                    return new ReplayEvent.Halted(stepNumber, file, recordedStep.Offset, before, recordedStep.Input, failure);

                state = null;
                return new ReplayEvent.Diverged(
                    stepNumber, file, recordedStep.Offset, $"the replay halts, but the node did not: {failure.Message}");
            }
        }

        private ReplayEvent? ProcessDigest(string file, DecodedJournalRecord.Digest digest, NodeState current)
        {
            var actual = digest.EntriesAfter <= current.Log.LastIndex && digest.EntriesAfter >= current.Log.Base.Index
                ? JournalStateEncoding.ComputeDigest(current, digest.EntriesAfter)
                : 0;
            if (digest.StepNumber == stepNumber && digest.Value == actual)
            {
                hasEnded = digest.IsEnd;
                return digest.IsEnd ? new ReplayEvent.Stopped(stepNumber, file, digest.Offset, current) : null;
            }

            state = null;
            return new ReplayEvent.Diverged(stepNumber, file, digest.Offset, TextFormat.Invariant(
                $"the digest of the state is {actual:x16}, but {digest.Value:x16} was recorded after step {digest.StepNumber}"));
        }

        private static string DescribeFirstDifference(NodeState recorded, NodeState replayed) =>
            NodeStateComparison.FindDifferences(recorded, replayed).HeadOrNone().Match(
                difference => $"{difference.Path} was {difference.First}, and is {difference.Second}", () => "");
    }
}

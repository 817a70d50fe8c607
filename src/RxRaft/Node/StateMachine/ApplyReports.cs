using static RxRaft.FailureText;

namespace RxRaft;

/// <summary>Creates the inputs that tell a node about failures of its state machine.</summary>
internal static class ApplyReports
{
    private const string ReplayAdvice = "Apply, InitialState or a serializer has changed without a feature level, or is not deterministic, "
        + "or the .NET runtime has changed. Restart the node with the release that it ran before, on the same runtime. "
        + "Only if you have just returned it and the other nodes to the correct release, start it once with "
        + $"{nameof(ProtocolOptions.CheckReplay)}=false. With a changed rule, that option rewrites acknowledged data";

    private const string SnapshotAdvice = "A constructor, a setter or a serializer changes the values that it reads. Restart the node with "
        + "the release that it ran before, and convert old data in UpgradeState";

    /// <param name="omittedCount">The number of failed commands since the last report.</param>
    public static Input.CommandFailed ForFailedCommand(LogEntry entry, Exception failure, long omittedCount) => new(
        entry.Index,
        Describe(failure) + DescribeCommand(entry)
            + (omittedCount > 0 ? TextFormat.Invariant($"; {omittedCount} earlier failures were not logged") : ""));

    public static Input.ApplyStopped ForEntry(LogEntry entry, Exception failure) => new(entry.Index.Previous, failure switch
    {
        DifferentReplayException => $"a caller may have got a result that it would contradict. {failure.Message}. {ReplayAdvice}",
        StateMachineDefectException => $"it cannot apply the entry at {entry.Index}. "
            + $"Correct the state machine and restart the node: {failure.Message.ReplaceLineEndings(" ")}",
        _ => $"it cannot apply the entry at {entry.Index}. {GetAdvice(failure)}. {Describe(failure)}{DescribeCommand(entry)}",
    })
    {
        IsContradicted = failure is DifferentReplayException,
    };

    public static Input.ApplyStopped ForSnapshot(Snapshot snapshot, LogIndex lastApplied, Exception failure) => new(
        lastApplied,
        failure is DifferentReplayException
            ? $"it reads other data from the snapshot at {snapshot.LastIncluded} than was written. {failure.Message}. {SnapshotAdvice}"
            : $"it cannot read the snapshot at {snapshot.LastIncluded}. {GetAdvice(failure)}. {Describe(failure)}")
    {
        IsContradicted = failure is DifferentReplayException,
    };

    public static Input.ApplyStopped ForMissingMachine(string name, LogIndex lastApplied) => new(
        lastApplied,
        $"the cluster uses {StateMachineLevel.Describe(name)}, which this program lacks. Restart it with a version that has it");

    public static Input.ResultsDropped ForDroppedResults(LogIndex snapshot, DroppedResults dropped, bool wereRead) => new(
        snapshot,
        TextFormat.Invariant($"{dropped.Count} cannot be {(wereRead ? "read" : "kept")}. The first: {Describe(dropped.FirstFailure)}"));

    /// <remarks>The entry counts as not applied, so that the node gives up a snapshot that would end with it.</remarks>
    public static Input.ApplyStopped ForDifferentReplay(string name, LogIndex index, string? finding) => new(
        index.Previous,
        $"the log up to {index} now gives {StateMachineLevel.Describe(name)} a state that differs from the one recorded "
            + "before the restart. "
            + (finding is null ? "" : $"{finding}. ")
            + ReplayAdvice)
    {
        IsContradicted = true,
    };

    private static string GetAdvice(Exception failure) =>
        failure is StorageCorruptionException ? "It waits for a snapshot from the leader"
        : LocalFailures.IsLocal(failure) ? "Remove the cause and restart it"
        : "Restart it with a matching version of the program";

    private static string DescribeCommand(LogEntry entry) =>
        entry.Payload is Payload.Command command ? $" (command: {CommandText.GetName(command.Bytes)})" : "";
}

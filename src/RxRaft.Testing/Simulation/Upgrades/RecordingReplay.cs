using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Replays the recording of one level with today's code, and explains the first difference.</summary>
internal sealed class RecordingReplay<TState>(RaftStateMachine<TState> stateMachine, MachineAtLevel<TState> machine, RecordingFiles files)
{
    private const int MaxNamedDifferences = 3;
    private const string ChangedFormat = "a snapshot is read or written differently";
    private const string FormatRemedy = "let your serializers and converters read and write what they did before";

    private readonly int level = machine.Level;

    /// <summary>The lowest level that cannot be released yet, because it has no recording.</summary>
    private int NewLevel => stateMachine.MaxFeatureLevel + (files.Exists(stateMachine.MaxFeatureLevel) ? 1 : 0);

    /// <summary>Whether a serializer of the application may write the new fields of a higher level. Then only the objects count.</summary>
    private bool MayWriteNewFields => level < stateMachine.MaxFeatureLevel;

    private string OverrideRemedy =>
        NewLevel > stateMachine.MaxFeatureLevel ? TextFormat.Invariant($", and override MaxFeatureLevel to return {NewLevel}") : "";

    private string RuleRemedy =>
        TextFormat.Invariant($"keep the old rule, use the new one only if context.FeatureLevel >= {NewLevel}{OverrideRemedy}");

    private string StateRemedy =>
        TextFormat.Invariant($"keep the old state, make the change in UpgradeState for level {NewLevel}{OverrideRemedy}");

    /// <summary>Returns the state at the end of the last history.</summary>
    /// <exception cref="PropertyViolationException">Today's code differs from the recording.</exception>
    public TState Run(LevelRecording recording)
    {
        if (stateMachine.Contract.DescribeDifferences(recording.Contract, level, NewLevel) is { } differences)
            throw CreateViolation(
                TextFormat.Invariant($"the contract of level {level} has changed{DescribeUnchangedLevel()}: {differences}"),
                "declare the change as this message says, or undo it");

        return recording.Histories.Select(Replay).ToList()[^1];
    }

    private static string Describe(IEnumerable<JsonDifference> differences, Func<JsonDifference, string> nameAbsence) => string.Join(
        "; ", differences.Take(MaxNamedDifferences).Select(difference => $"{difference.Path} is "
            + $"{CommandText.ToOneLine(difference.New ?? nameAbsence(difference))}, "
            + $"but was recorded as {CommandText.ToOneLine(difference.Old ?? nameAbsence(difference))}"));

    /// <remarks>A release that deletes removed declarations differs only from the levels before their removal.</remarks>
    private string DescribeUnchangedLevel() => Enumerable.Range(level + 1, stateMachine.MaxFeatureLevel - level)
        .Where(later => files.Exists(later) && stateMachine.Contract.DescribeDifferences(files.Read(later).Contract, later) is null)
        .Select(later => TextFormat.Invariant($", but that of level {later} has not. If this release drops the levels before it, ")
            + TextFormat.Invariant($"override MinFeatureLevel to return {later}. Otherwise"))
        .FirstOrDefault("");

    private TState Replay(RecordedHistory history)
    {
        var state = CreateStart(history);
        var hasOwnFormat = machine.States.IsOwnFormat(history.End);
        var comparesStates = !hasOwnFormat || !MayWriteNewFields || HaveSameData(machine.WriteState(ReadState(history.End)), history.End);
        foreach (var (number, (context, json, recorded)) in history.Commands.Index())
        {
            var command = ReadCommand(json);
            var description = $"the command {machine.Describe(command)} at {context.Index}";
            if (recorded.Result is { } result) Read(() => machine.Results.Read(result), $"the result of {description}");

            (state, var outcome) = machine.Apply(state, command, context);
            var difference = DescribeException(recorded, outcome) ?? DescribeResult(recorded, outcome);
            if (outcome.StateDigest != recorded.StateDigest && comparesStates)
                difference ??= DescribeChanges(recorded, outcome) ?? DescribeEnd(state, history, appliedCount: number + 1);
            if (difference is not null) throw CreateViolation($"after {description}, {difference}", RuleRemedy);
        }

        RequireState(ReadState(history.End), history.End, ChangedFormat, FormatRemedy);
        if (hasOwnFormat) RequireState(state, history.End, "after the last command", RuleRemedy);
        RequireComparers(state, history.End, "after the last command", RuleRemedy);
        return machine.RequireSnapshot(state);
    }

    private TState CreateStart(RecordedHistory history)
    {
        var (start, cause, remedy) =
            history.BeforeUpgrade is null ? (machine.CreateInitialState(), DescribeChangedStart(), StateRemedy)
            : level == stateMachine.MinFeatureLevel ? (ReadState(history.Start), ChangedFormat, FormatRemedy)     // no UpgradeState is left
            : (machine.UpgradeRecorded(ReadState(history.BeforeUpgrade)), "UpgradeState has changed", StateRemedy);
        RequireState(start, history.Start, cause, remedy);
        RequireComparers(start, history.Start, cause, remedy);

        // The recording also began with a state that was read back. Unlike the recorded state, this one still has the data of removed
        // members, so a rule that uses them is found.
        return ReadState(machine.WriteState(start));
    }

    private TState ReadState(string json) => Read(() => machine.States.Read(json), "a snapshot");

    private ICommand<TState> ReadCommand(string json)
    {
        var description = $"the command {CommandText.ToOneLine(json)}";
        var command = Read(() => machine.Commands.Read(json), description);
        if (machine.FindRejection(command) is { } reason)
            throw CreateViolation($"{description} is now rejected: {reason}", "accept at that level all commands that it has accepted");

        // Otherwise the nodes of the earlier release could misread what this one proposes.
        var written = machine.Write(command);
        if (MayWriteNewFields && machine.Commands.IsOwnFormat(json)) return command;

        return machine.Commands.Inspect(written).Digest == machine.Commands.Inspect(json).Digest
            ? command
            : throw CreateViolation($"{description} is now written as {CommandText.ToOneLine(written)}", FormatRemedy);
    }

    private string DescribeChangedStart() =>
        level > stateMachine.MinFeatureLevel ? "UpgradeState has changed for the initial state"
        : level > 1 ? "InitialState has changed, or lacks what UpgradeState did up to MinFeatureLevel"
        : "InitialState has changed";

    private void RequireState(TState state, string recorded, string cause, string remedy)
    {
        var (states, json) = (machine.States, machine.WriteState(state));
        var isOwnFormat = states.IsOwnFormat(recorded);
        var member = isOwnFormat ? FindMember(ReadState(recorded), state) : null;
        if (member is null && ((isOwnFormat && MayWriteNewFields) || HaveSameData(json, recorded))) return;

        var difference = isOwnFormat
            ? $"{member ?? "the stored state"} differs"
            : Describe(JsonDifference.Find(recorded, states.DropRemovedMembers(json), "state"), _ => "absent");
        throw CreateViolation($"{cause}: {difference}", remedy);
    }

    /// <remarks>Another comparer changes the rules, but only for keys that a recording is unlikely to have.</remarks>
    private void RequireComparers(TState state, string recorded, string cause, string remedy)
    {
        if (machine.States.IsOwnFormat(recorded)) return;

        var json = machine.States.DropRemovedMembers(machine.WriteState(state));
        if (RecordedComparers.DescribeDifference(recorded, json, stateMachine.Contract.State) is { } difference)
            throw CreateViolation($"{cause}: {difference}", remedy);
    }

    private bool HaveSameData(string state, string other) => machine.States.Inspect(state).Digest == machine.States.Inspect(other).Digest;

    private static string? DescribeException(CommandOutcome recorded, CommandOutcome outcome) =>
        (recorded.ExceptionType, outcome.ExceptionType) switch
        {
            var (old, current) when old == current => null,
            ({ } old, { } current) =>
                $"Apply throws {current}, but the recording has {old} (if you have only renamed that class, replace its name in the file)",
            var (old, current) => $"Apply throws {current ?? "no exception"}, but the recording has {old ?? "no exception"}",
        };

    private string? DescribeResult(CommandOutcome recorded, CommandOutcome outcome)
    {
        if (FindResultMember(recorded, outcome) is { } member) return $"{member} differs";
        if (machine.GetDigests(recorded).Result == machine.GetDigests(outcome).Result) return null;
        if ((recorded.Result, outcome.Result) is not ({ } old, { } current))
            return Describe([new("result", recorded.Result, outcome.Result)], _ => "a value that cannot be stored");
        if (machine.Results.IsOwnFormat(old)) return MayWriteNewFields ? null : "the stored result differs";

        return Describe(JsonDifference.Find(old, current, "result"), _ => "absent");
    }

    /// <summary>Compares the objects of results that are not JSON, because their digests do not see values that change places.</summary>
    private string? FindResultMember(CommandOutcome recorded, CommandOutcome outcome) =>
        (recorded.Result, outcome.Result) is ({ } old, { } current) && machine.Results.IsOwnFormat(old)
            ? ValueDifference.Find(machine.Results.Read(old).Value, machine.Results.Read(current).Value, "result")
            : null;

    /// <remarks>The states before the command were equal, so the changes show where the new states differ.</remarks>
    private static string? DescribeChanges(CommandOutcome recorded, CommandOutcome outcome)
    {
        var differences = JsonDifference.Find(recorded.Changes, outcome.Changes, "");
        return differences is [] ? null : Describe(differences, difference =>
            (recorded.Changes + outcome.Changes).Contains($"\"{difference.Path}\":", StringComparison.Ordinal) ? "unchanged" : "absent");
    }

    /// <remarks>A state that is not JSON has no recorded changes. So only a comparison of the last states can name a member.</remarks>
    private string DescribeEnd(TState state, RecordedHistory history, int appliedCount)
    {
        foreach (var (context, json, _) in history.Commands.Skip(appliedCount))
            state = machine.Apply(state, ReadCommand(json), context).State;

        return FindMember(ReadState(history.End), state) is { } member
            ? $"the state differs, and so does {member} after the last command"
            : "the state differs";
    }

    private string? FindMember(TState recorded, TState state)
    {
        using var tables = new TableScope(stateMachine.JsonOptions);
        return ValueDifference.Find(stateMachine.GetComparedValue(recorded), stateMachine.GetComparedValue(state), "state");
    }

    private T Read<T>(Func<T> read, string value)
    {
        try
        {
            return read();
        }
        catch (Exception failure)
        {
            var problem = $"{value} can no longer be read ({Violations.Describe(failure)})";
            throw CreateViolation(problem, FormatRemedy, failure);
        }
    }

    private PropertyViolationException CreateViolation(string difference, string remedy, Exception? cause = null) => new(
        Violations.Property,
        string.Join(
            Environment.NewLine,
            $"{difference}.",
            $"The recording is {files.GetPath(level)}.",
            TextFormat.Invariant($"If level {level} is released: {remedy}."),
            $"If it is not, {(files.HasSuccessor(level) ? "delete the file and " : "")}record it again: {files.GetRequest(level)}"),
        cause);
}

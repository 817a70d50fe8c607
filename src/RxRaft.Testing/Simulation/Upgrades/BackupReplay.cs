using System.Collections.Generic;
using static RxRaft.Testing.VersionComparison;

namespace RxRaft.Testing;

/// <summary>Replays a backup with two versions of a state machine side by side, up to their first difference.</summary>
internal sealed class BackupReplay<TOldState, TState>(
    BackedUpStateMachine backup, IStateMachine<TOldState> oldVersion, IStateMachine<TState> newVersion)
{
    /// <summary>The approximate total size of the compared states. Comparing a large state after each command would take hours.</summary>
    private const long ComparedBytes = 8 << 20;

    /// <summary>Limits the memory for the states that wait for a comparison.</summary>
    private const int MaxInterval = 10_000;

    private readonly ReplicatedStateBuilder<TOldState, RaftResult> oldReplica =
        VersionComparison.Require(() => backup.Restore(oldVersion), "the old version cannot read the snapshot");

    private readonly ReplicatedStateBuilder<TState, RaftResult> newReplica =
        VersionComparison.Require(() => backup.Restore(newVersion), "the new version cannot read the snapshot");

    private readonly List<Step> uncompared = [];
    private long interval = 1;

    /// <summary>Returns the state of the new version after the last entry.</summary>
    /// <exception cref="PropertyViolationException">The versions differ.</exception>
    public ReplicatedState<TState, RaftResult> Run()
    {
        if (backup.FeatureLevel < newVersion.MinFeatureLevel)
            throw CreateViolation($"the backup has level {backup.FeatureLevel}: raise MinFeatureLevel only when the new level is active");

        AddStep(entry: None);
        foreach (var entry in backup.Entries)
        {
            if (backup.Concerns(entry)) ApplyToBoth(entry);
            else Skip(entry);
        }

        CompareWaitingStates();
        return newReplica.ReplicatedState;
    }

    private static string? FindExceptionType<T>(object? outcome) => outcome is RequestOutcome<T>.Failed(var type, _) ? type : null;

    private void Skip(LogEntry entry)
    {
        oldReplica.Skip(new(entry));
        newReplica.Skip(new(entry));
    }

    private void ApplyToBoth(LogEntry entry)
    {
        var oldOutcome = Apply(oldVersion, oldReplica, entry, "old").Case;
        var newOutcome = Apply(newVersion, newReplica, entry, "new").Case;
        if (CompareExceptions(FindExceptionType<RaftResult>(oldOutcome), FindExceptionType<RaftResult>(newOutcome)) is { } exceptions)
            Fail(DescribeDifference(entry, exceptions));

        if (entry.Payload is Payload.Command or Payload.Configure) AddStep(entry);
        if ((oldOutcome, newOutcome) is (RequestOutcome<RaftResult>.Applied(var oldResult), RequestOutcome<RaftResult>.Applied(var result))
            && CompareResults((oldVersion.ResultSerializer, oldResult), (newVersion.ResultSerializer, result)) is { } results)
            Fail(DescribeDifference(entry, results));
    }

    private Option<RequestOutcome<TAnyResult>> Apply<TAnyState, TAnyCommand, TAnyResult>(
        IStateMachine<TAnyState, TAnyCommand, TAnyResult> version, ReplicatedStateBuilder<TAnyState, TAnyResult> replica, LogEntry entry,
        string name)
    {
        try
        {
            return version.Apply(replica, entry);
        }
        catch (Exception failure)
        {
            CompareWaitingStates();
            throw CreateViolation($"the {name} version cannot apply {Describe(entry)}", failure);
        }
    }

    /// <summary>Throws for a difference, or for an earlier one between the states, which is then its likely cause.</summary>
    private void Fail(string difference)
    {
        CompareWaitingStates();
        throw CreateViolation(difference);
    }

    private void AddStep(Option<LogEntry> entry)
    {
        // An initial state is one of its version's lowest level, also before the log has reached that level.
        if (newReplica.FeatureLevel < Math.Max(oldVersion.MinFeatureLevel, newVersion.MinFeatureLevel)) return;

        uncompared.Add(new(entry, oldReplica.State, newReplica.State));
        if (uncompared.Count >= interval) CompareWaitingStates();
    }

    private void CompareWaitingStates()
    {
        if (uncompared is not [.., var last]) return;
        if (FindDifference(last) is not null)
        {
            var first = FindFirstDifferentStep();
            throw CreateViolation(DescribeDifference(first.Entry, FindDifference(first)!));
        }

        uncompared.Clear();
        long size = newVersion.StateSerializer.ToBytes(last.NewState).Length;
        interval = Math.Min(1 + size * backup.CommandCount / ComparedBytes, MaxInterval);
    }

    private Step FindFirstDifferentStep()
    {
        var (low, high) = (0, uncompared.Count - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (FindDifference(uncompared[middle]) is null) low = middle + 1;
            else high = middle;
        }

        return uncompared[high];
    }

    private string? FindDifference(Step step) => CompareStates(
        (oldVersion.StateSerializer, step.OldState), (newVersion.StateSerializer, step.NewState), newVersion.GetComparedValue);

    private string DescribeDifference(Option<LogEntry> entry, string difference) =>
        $"{entry.Match(last => $"after {Describe(last)}", "before the first command")}, {difference}. {Remedy}";

    private string Describe(LogEntry entry) => entry.Payload is Payload.Command command
        ? $"the command {CommandText.Format(oldVersion.CommandSerializer, command.Bytes)} at {entry.Index}"
        : $"the entry at {entry.Index}";

    private sealed record Step(Option<LogEntry> Entry, TOldState OldState, TState NewState);
}

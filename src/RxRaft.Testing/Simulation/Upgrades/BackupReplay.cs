using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Replays a backup with a new release, and runs the checks that a node would run if it started with this data.</summary>
internal sealed class BackupReplay<TState>(RaftStateMachine<TState> stateMachine, BackedUpStateMachine backup)
{
    private readonly System.Collections.Generic.HashSet<Type> appliedTypes = [];
    private int commandCount;
    private bool assumesLeases;

    /// <exception cref="PropertyViolationException">The release is not safe with this data.</exception>
    public UpgradeTestResult<TState> Run()
    {
        RequireContract();
        var replica = Violations.Require(() => backup.Restore(stateMachine), "this release cannot read the snapshot");
        (int Count, List<Type> Types) covered = (0, []);
        foreach (var entry in backup.Entries)
        {
            if (backup.Concerns(entry)) Apply(replica, entry);
            else replica.Skip(new(entry));

            if (entry.Index == backup.Digest?.LastApplied.Index && CompareWithDigest(replica)) covered = (commandCount, [.. appliedTypes]);
        }

        var machine = new MachineAtLevel<TState>(stateMachine, backup.FeatureLevel, checksDeterminism: true);
        return new()
        {
            State = machine.UpgradeToHighestLevel(machine.RequireSnapshot(replica.State)),
            CommandCount = commandCount,
            CheckedCommandCount = covered.Count,
            UntestedCommands = machine.FindUntestedCommands(covered.Types),
        };
    }

    private void RequireContract()
    {
        var level = backup.FeatureLevel;
        if (level < stateMachine.MinFeatureLevel)
            throw Violations.Create(
                TextFormat.Invariant($"the backup has level {level}: raise MinFeatureLevel only when the new level is active"));
        if (level > stateMachine.MaxFeatureLevel)
            throw Violations.Create(TextFormat.Invariant($"the backup has level {level}: MaxFeatureLevel must not be lower"));
        if (backup.Contract is { } recorded && stateMachine.Contract.DescribeDifferences(recorded.Json, level) is { } differences)
            throw Violations.Create(TextFormat.Invariant($"the contract of level {level} has changed: {differences}"));
    }

    private void Apply(ReplicatedStateBuilder<TState> replica, LogEntry entry)
    {
        Option<RequestOutcome<RaftResult>> outcome;
        try
        {
            outcome = stateMachine.Apply(replica, entry);
        }
        catch (Exception failure)
        {
            var content = entry.Payload is Payload.Command command
                ? $"the command {CommandText.FormatContent(stateMachine.CommandSerializer, command.Bytes)}"
                : "the entry";
            throw Violations.Create($"this release cannot apply {content} at {entry.Index}", failure);
        }

        if (entry.Payload is Payload.Command) commandCount++;
        if (entry.Payload is Payload.Command { Fences: { } fences }) assumesLeases |= fences.Any(fence => !fence.IsOfLeader());
        if (outcome.Case is RequestOutcome<RaftResult>.Applied(var result)) appliedTypes.Add(result.CommandType);
    }

    /// <returns>Whether the digest could be compared.</returns>
    private bool CompareWithDigest(ReplicatedStateBuilder<TState> replica)
    {
        var copy = new StateCopy<TState>(stateMachine, replica.ReplicatedState, maxVerifiedBytes: null);
        var own = Violations.Require(copy.ComputeDigest, "the digest of the state cannot be computed").Case as StateMachineDigest;
        var comparison = own is null ? null : backup.Digest!.Find(stateMachine.ProtocolName)?.CompareWith(own);
        if (comparison != DigestComparison.DifferentData) return comparison is not (null or DigestComparison.NotComparable);

        var types = string.Join(", ", appliedTypes.Select(type => type.Name).Order(StringComparer.Ordinal).DefaultIfEmpty("none"));
        var newLevel = Math.Max(backup.FeatureLevel + 1, stateMachine.MaxFeatureLevel);
        throw Violations.Create(
            $"the replay up to {replica.LastApplied} gives data that differs from what the node had, "
            + "so a node with this release would stop applying. "
            + $"The commands that have succeeded are: {types}. If a rule has changed, keep the old rule, and use the new one only if "
            + TextFormat.Invariant($"context.FeatureLevel >= {newLevel}, and let MaxFeatureLevel return {newLevel}. Other causes are ")
            + "a changed InitialState, another version of .NET or of a library, and a rule that is not deterministic"
            + (assumesLeases ? ". This test also applies commands that came after the loss of their lock or work: try a new backup" : ""));
    }
}

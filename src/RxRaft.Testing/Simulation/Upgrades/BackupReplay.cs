using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Replays a backup with a new release, and runs the checks that a node would run if it started with this data.</summary>
internal sealed class BackupReplay<TState>(RaftStateMachine<TState> stateMachine, SavedLog backup)
{
    private readonly System.Collections.Generic.HashSet<Type> appliedTypes = [];
    private readonly StateDigest? digest = backup.Base.Digest;

    /// <summary>That of the last configuration.</summary>
    private readonly ClusterMetadata metadata = backup.ReadEntries().Select(entry => entry.Payload).OfType<Payload.Configure>()
        .Select(configure => configure.Configuration).LastOrDefault(backup.Base.Snapshot.Configuration).Metadata;

    private int commandCount;
    private bool assumesLeases;

    private int FeatureLevel => metadata.GetFeatureLevel(stateMachine.ProtocolName);

    /// <exception cref="PropertyViolationException">The release is not safe with this data.</exception>
    /// <exception cref="InvalidBackupException">The backup has no data of this state machine.</exception>
    public UpgradeTestResult<TState> Run()
    {
        if (FeatureLevel == 0)
            throw new InvalidBackupException(
                backup.Chain.Path,
                $"has no data of {StateMachineLevel.Describe(stateMachine.ProtocolName)}: take a backup after its first use");

        RequireContract();
        using var leases = new LeaseReplays(backup, given: []);
        using var replay = Violations.Require(
            () => new LogReplay<TState>(stateMachine, backup, IsGranted), "this release cannot read the snapshot");
        (int Count, List<Type> Types) covered = (0, []);
        while (MoveNext(replay))
            if (replay.Position == digest?.LastApplied && CompareWithDigest(replay)) covered = (commandCount, [.. appliedTypes]);

        var machine = new MachineAtLevel<TState>(stateMachine, FeatureLevel, checksDeterminism: true);
        return new()
        {
            State = machine.UpgradeToHighestLevel(machine.RequireSnapshot(replay.Current.State)),
            CommandCount = commandCount,
            CheckedCommandCount = covered.Count,
            UntestedCommands = machine.FindUntestedCommands(covered.Types),
        };

        bool IsGranted(Fence fence, LogIndex index) => leases.IsGranted(fence, index) ?? (assumesLeases = true);
    }

    private void RequireContract()
    {
        var level = FeatureLevel;
        if (level < stateMachine.MinFeatureLevel)
            throw Violations.Create(
                TextFormat.Invariant($"the backup has level {level}: raise MinFeatureLevel only when the new level is active"));
        if (level > stateMachine.MaxFeatureLevel)
            throw Violations.Create(TextFormat.Invariant($"the backup has level {level}: MaxFeatureLevel must not be lower"));
        if (metadata.FindContract(stateMachine.ProtocolName) is { } recorded
            && stateMachine.Contract.DescribeDifferences(recorded.Json, level) is { } differences)
            throw Violations.Create(TextFormat.Invariant($"the contract of level {level} has changed: {differences}"));
    }

    private bool MoveNext(LogReplay<TState> replay)
    {
        try
        {
            if (!replay.MoveNext()) return false;
        }
        catch (Exception failure) when (failure is not InvalidBackupException)
        {
            var content = replay.Entry.Payload is Payload.Command command
                ? $"the command {CommandText.FormatContent(stateMachine.CommandSerializer, command.Bytes)}"
                : "the entry";
            throw Violations.Create($"this release cannot apply {content} at {replay.Entry.Index}", failure);
        }

        if (replay.IsOwnCommand) commandCount++;
        if (replay.Outcome is RequestOutcome<RaftResult>.Applied(var result)) appliedTypes.Add(result.CommandType);
        return true;
    }

    /// <returns>Whether the digest could be compared.</returns>
    private bool CompareWithDigest(LogReplay<TState> replay)
    {
        var copy = replay.Copy();
        var own = Violations.Require(copy.ComputeDigest, "the digest of the state cannot be computed").Case as StateMachineDigest;
        var comparison = own is null ? null : digest!.Find(stateMachine.ProtocolName)?.CompareWith(own);
        if (comparison != DigestComparison.DifferentData) return comparison is not (null or DigestComparison.NotComparable);

        var types = string.Join(", ", appliedTypes.Select(type => type.Name).Order(StringComparer.Ordinal).DefaultIfEmpty("none"));
        var newLevel = Math.Max(FeatureLevel + 1, stateMachine.MaxFeatureLevel);
        throw Violations.Create(
            $"the replay up to {replay.Position.Index} gives data that differs from what the node had, "
            + "so a node with this release would stop applying. "
            + $"The commands that have succeeded are: {types}. If a rule has changed, keep the old rule, and use the new one only if "
            + TextFormat.Invariant($"context.FeatureLevel >= {newLevel}, and let MaxFeatureLevel return {newLevel}. Other causes are ")
            + "a changed InitialState, another version of .NET or of a library, and a rule that is not deterministic"
            + (assumesLeases ? ". This test also applies commands whose lease in a state machine of yours had ended" : ""));
    }
}

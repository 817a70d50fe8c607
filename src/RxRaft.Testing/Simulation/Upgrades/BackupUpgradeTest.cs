using System.IO;

namespace RxRaft.Testing;

/// <summary>Tests a new version of a state machine with the real data of a cluster.</summary>
public static class BackupUpgradeTest
{
    /// <summary>
    /// Lets both versions read the snapshot of a backup and replay its commands, and compares their results and states. Then migrates the
    /// state to each new feature level, and checks that the migration is repeatable, and that its state survives a snapshot.
    /// </summary>
    /// <param name="backupPath">A file from <c>rxraft backup</c>. It is only read.</param>
    /// <param name="oldVersion">The released main state machine.</param>
    /// <param name="newVersion">The new one, whose types may differ.</param>
    /// <returns>The migrated state, and the number of replayed commands.</returns>
    /// <exception cref="PropertyViolationException">
    /// The new version is not safe with this data. Names the first difference, and may quote a command from the backup.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// The file is not an intact backup, its cluster does not have this state machine, or a node would not start with the new version.
    /// </exception>
    /// <exception cref="IOException">Reading failed.</exception>
    /// <remarks>
    /// Runs on the calling thread, without a cluster or an outbox. Every result is compared. States are compared after every command
    /// while their size times the number of commands is below 8 MiB, and otherwise at intervals and at the end.
    /// </remarks>
    public static BackupUpgradeResult<TState> Run<TOldState, TState>(
        string backupPath, RaftStateMachine<TOldState> oldVersion, RaftStateMachine<TState> newVersion)
    {
        ArgumentNullException.ThrowIfNull(oldVersion);
        ArgumentNullException.ThrowIfNull(newVersion);
        VersionComparison.RequireSameName(oldVersion, newVersion);
        newVersion.RequireValid();
        try
        {
            using var file = BackupFile.Open(backupPath);
            var backup = new BackedUpStateMachine(file, backupPath, newVersion.ProtocolName);
            var replayed = new BackupReplay<TOldState, TState>(backup, oldVersion, newVersion).Run();
            return new() { State = Migrate(newVersion, replayed), CommandCount = backup.CommandCount };
        }
        catch (InvalidBackupException invalid)
        {
            throw new ArgumentException(invalid.Message, nameof(backupPath), invalid);
        }
    }

    private static TState Migrate<TState>(IStateMachine<TState> version, ReplicatedState<TState, RaftResult> replica)
    {
        var verifier = new SnapshotVerifier<TState>(version, maxBytes: long.MaxValue);
        while (true)
        {
            VersionComparison.Require(
                () => verifier.VerifyInMemory(replica), $"the state at level {replica.FeatureLevel} does not survive a snapshot");
            if (replica.FeatureLevel >= version.MaxFeatureLevel) return replica.State;

            var level = replica.FeatureLevel + 1;
            replica = replica with { State = Upgrade(version, replica.State, level), FeatureLevel = level };
        }
    }

    private static TState Upgrade<TState>(IStateMachine<TState> version, TState state, int level)
    {
        TState Convert() => VersionComparison.Require(() => version.UpgradeState(state, level), $"UpgradeState to level {level} throws");

        var upgraded = Convert();
        return ValueDifference.Find(version.GetComparedValue(upgraded), version.GetComparedValue(Convert()), "state") is { } path
            ? throw VersionComparison.CreateViolation(
                $"UpgradeState to level {level} gives another {path} each time, so the nodes would differ: use only its arguments")
            : upgraded;
    }
}

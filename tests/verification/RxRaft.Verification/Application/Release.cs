namespace RxRaft.Verification.Application;

/// <summary>What the next release of the shop changes.</summary>
internal enum Release
{
    NewLevel, ThrowingMigration, CorrectedMigration, NewLevelOfNamed, NewNamedMachine, FirstStateMachine, MainBesideNamed,
}

internal static class ReleaseFaults
{
    /// <summary>Returns the deployments of a release under names of their own, so that a failure says which one it has met.</summary>
    public static Fault[] GetFaults(this Release release) => release switch
    {
        Release.NewLevel => Deploy("a new feature level"),
        Release.ThrowingMigration => Deploy("a migration that throws", AlarmKind.UpgradeFailed),
        Release.CorrectedMigration => Deploy("a migration that needs corrected data", AlarmKind.UpgradeFailed),
        Release.NewLevelOfNamed => Deploy("a new level of a named state machine"),
        Release.NewNamedMachine => [.. Deploy("a new state machine"), Faults.RollbackWithoutHold],
        Release.FirstStateMachine => Deploy("a first state machine"),
        Release.MainBesideNamed => Deploy("a main state machine beside named ones"),
        _ => throw new ArgumentOutOfRangeException(nameof(release)),
    };

    private static Fault[] Deploy(string change, params AlarmKind[] alarms) =>
    [
        Faults.Upgrade with { Name = $"upgrade to {change}", Weight = 1.5, Alarms = alarms },
        Faults.Rollback with { Name = $"rollback of {change}", Weight = 2, Alarms = alarms },
    ];
}

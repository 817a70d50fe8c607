namespace RxRaft.Tests;

/// <summary>Rolling upgrades, as the leader S1 of three nodes sees them.</summary>
internal static class Releases
{
    public const int EnoughHeartbeats = 4;

    public static StateMachineSupport MainUpTo(int level) => new(StateMachineLevel.Main, 1, level);

    public static StateMachineSupport LocksUpTo(int level) => new("locks", 1, level);

    /// <summary>All members get these state machines, and pass their dry runs.</summary>
    public static NodeState Deploy(this NodeState state, params StateMachineSupport[] machines) =>
        Seq(S1, S2, S3).Fold(state, (current, member) =>
            current.WithMember(member, info => info with { StateMachines = machines, UpgradeDryRun = UpgradeDryRunResult.Passed }));

    public static NodeState WithHoldAtS3(this NodeState state) => state.WithMember(S3, info => info with { HoldUpgrades = true });

    public static Transition TryUpgrade(this NodeState state, string? problem = null) =>
        state.Process(new Input.UpgradeTried(state.Log.LastIndex, TimeSpan.Zero, Optional(problem)));

    /// <summary>Gives the leader the time and the final dry run that it needs to raise what it may.</summary>
    public static NodeState RunUpgrade(this NodeState state) =>
        state.RunHeartbeats(EnoughHeartbeats).TryUpgrade().State.RunHeartbeats(EnoughHeartbeats);
}

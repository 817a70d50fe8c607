namespace RxRaft.Testing;

/// <summary>What a <see cref="BackupUpgradeTest"/> has tried.</summary>
/// <param name="State">The state of the new version at its highest feature level. Check it for what a migration must keep.</param>
/// <param name="CommandCount">
/// The number of replayed commands. A backup has only those since the node's last snapshot. With 0, <c>Apply</c> was not tested.
/// </param>
public sealed record BackupUpgradeResult<TState>(TState State, int CommandCount);

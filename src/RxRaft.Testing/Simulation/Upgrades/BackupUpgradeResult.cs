namespace RxRaft.Testing;

/// <summary>What a <see cref="BackupUpgradeTest"/> has tried.</summary>
public sealed record BackupUpgradeResult<TState>
{
    /// <summary>The state of the new version at its highest feature level. Check it for what a migration must keep.</summary>
    public required TState State { get; init; }

    /// <summary>
    /// The number of replayed commands. A backup has only those since the node's last snapshot. With 0, <c>Apply</c> was not tested.
    /// </summary>
    public required int CommandCount { get; init; }
}

using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>What an <see cref="UpgradeTest"/> has checked.</summary>
public sealed record UpgradeTestResult<TState>
{
    /// <summary>
    /// The last state of the oldest recording, or of the backup, migrated to the highest feature level. Check what a migration must keep.
    /// </summary>
    public required TState State { get; init; }

    /// <summary>The number of replayed commands. A backup has only those since the node's last snapshot.</summary>
    public required int CommandCount { get; init; }

    /// <summary>
    /// How many of these were compared with the earlier release. For recordings, all. For a backup, those up to the node's last digest of
    /// the state. With 0, a changed rule would not have been found.
    /// </summary>
    public required int CheckedCommandCount { get; init; }

    /// <summary>
    /// The sorted class names of the commands that never succeed in the recording of the highest level, or in the checked part of the
    /// backup. The test cannot find a change of their rules. Commands that do not exist at that level are left out.
    /// </summary>
    public required IReadOnlyList<string> UntestedCommands { get; init; }

    /// <summary>Returns a text such as <c>checked 120 of 124 commands; untested commands: Forfeit</c>.</summary>
    public override string ToString() => TextFormat.Invariant($"checked {CheckedCommandCount} of {CommandCount} commands; ")
        + $"untested commands: {string.Join(", ", UntestedCommands.DefaultIfEmpty("none"))}";
}

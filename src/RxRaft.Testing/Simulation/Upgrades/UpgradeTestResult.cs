using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>The result of an <see cref="UpgradeTest"/> that has passed: the migrated state, and what the test has covered.</summary>
public sealed record UpgradeTestResult<TState>
{
    /// <summary>
    /// The last state of the oldest recording, or of the backup, migrated to the highest feature level. Use it to assert that the
    /// migration has kept your data.
    /// </summary>
    public required TState State { get; init; }

    /// <summary>The number of replayed commands. A backup has only the commands since the node's last snapshot.</summary>
    public required int CommandCount { get; init; }

    /// <summary>
    /// The number of replayed commands that were compared with the earlier release. All commands of a recording are compared, but the
    /// commands of a backup are compared only up to the node's last digest of the state. If this number is 0, the test could not have found
    /// a change in any rule of the state machine.
    /// </summary>
    public required int CheckedCommandCount { get; init; }

    /// <summary>
    /// The sorted class names of the commands that are missing or always throw in the recording of the highest level, or in the checked
    /// part of the backup. The test cannot find a change of their rules. Commands that do not exist at that level are left out.
    /// </summary>
    public required IReadOnlyList<string> UntestedCommands { get; init; }

    /// <summary>Returns a text such as <c>checked 120 of 124 commands; untested commands: Forfeit</c>.</summary>
    public override string ToString() => TextFormat.Invariant($"checked {CheckedCommandCount} of {CommandCount} commands; ")
        + $"untested commands: {string.Join(", ", UntestedCommands.DefaultIfEmpty("none"))}";
}

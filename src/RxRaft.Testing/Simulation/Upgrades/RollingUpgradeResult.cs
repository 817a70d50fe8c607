using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>What a <see cref="RollingUpgradeTest"/> has tried.</summary>
/// <param name="UntestedCommands">
/// The class names of the commands about which the test says nothing, sorted: those of the old version that were never applied by both
/// versions, and those of the new one that it never applied. Assert that it is empty.
/// </param>
/// <param name="Duration">The longest time that has passed for the state machine in one run, with what was skipped.</param>
public sealed record RollingUpgradeResult(IReadOnlyList<string> UntestedCommands, TimeSpan Duration)
{
    /// <summary>Returns a text such as <c>covered 00:12:30; untested commands: Forfeit</c>.</summary>
    public override string ToString() => $"covered {TimeSpan.FromSeconds((long)Duration.TotalSeconds)}; "
        + $"untested commands: {string.Join(", ", UntestedCommands.DefaultIfEmpty("none"))}";
}

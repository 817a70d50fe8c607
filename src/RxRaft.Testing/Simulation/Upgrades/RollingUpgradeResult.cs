using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>What a <see cref="RollingUpgradeTest"/> has tried.</summary>
public sealed record RollingUpgradeResult
{
    /// <summary>
    /// The class names of the commands about which the test says nothing, sorted: those of the old version that were never applied by both
    /// versions, and those of the new one that it never applied. Assert that it is empty.
    /// </summary>
    public required IReadOnlyList<string> UntestedCommands { get; init; }

    /// <summary>The longest time that has passed for the state machine in one run, with what was skipped.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>Returns a text such as <c>covered 00:12:30; untested commands: Forfeit</c>.</summary>
    public override string ToString() => $"covered {TimeSpan.FromSeconds((long)Duration.TotalSeconds)}; "
        + $"untested commands: {string.Join(", ", UntestedCommands.DefaultIfEmpty("none"))}";
}

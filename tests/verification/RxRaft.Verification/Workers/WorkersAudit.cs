using System.Collections.Immutable;

namespace RxRaft.Verification.Workers;

/// <summary>What a <see cref="FencedStore"/> has seen.</summary>
/// <param name="Fenced">Rejected writes that a pause explains. No lease can prevent them.</param>
/// <param name="Writes">Accepted writes.</param>
/// <param name="Moves">New tokens of partitions.</param>
/// <param name="Locks">New tokens of the lock.</param>
/// <param name="Changes">Acknowledged changes of the settings.</param>
internal sealed record WorkersAudit(int Fenced = 0, int Writes = 0, int Moves = 0, int Locks = 0, int Changes = 0)
{
    /// <summary>All other rejected writes.</summary>
    public ImmutableList<string> Overlaps { get; init; } = [];

    /// <summary>Readings of an old value, or of half a change.</summary>
    public ImmutableList<string> StaleSettings { get; init; } = [];

    public bool IsClean => Overlaps.IsEmpty && StaleSettings.IsEmpty;

    public override string ToString() =>
        $"{Overlaps.Count} overlaps, {StaleSettings.Count} stale settings, {Fenced} late writes fenced after a pause, "
        + $"{Writes} writes accepted, {Moves} moves, {Locks} locks, {Changes} changes of settings";
}

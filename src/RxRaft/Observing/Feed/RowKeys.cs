using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the keys that a command has changed for one <see cref="RowFilter"/>. They are hashes. Thread-safe.</summary>
/// <param name="findChanged">Returns the encoded arguments whose rows differ between two states; null if they are too many.</param>
/// <remarks>
/// The window keeps the keys of all such filters with the command, because it has no old states, and a subscriber may continue at any
/// position.
/// </remarks>
internal sealed class RowKeys<TState>(string filterName, Func<TState, TState, IEnumerable<byte[]>?> findChanged)
{
    /// <summary>It tells the keys of the filters apart. As a key, it means that those of this filter are unknown.</summary>
    private readonly ulong space = StableHash.Compute(filterName);

    public static ulong[] FindChanged(RowKeys<TState>[] filters, TState before, TState after) =>
        SameValue.IsSameState(before, after) ? [] : [.. filters.SelectMany(filter => filter.FindChanged(before, after))];

    public ulong GetKey(byte[] argument) => TableReads.GetPoint(space, argument);

    /// <summary>Returns whether the subscribers of the filter need a reset in place of a command.</summary>
    public bool AreUnknown(AppliedCommand command) => command.RowKeys!.Contains(space);

    private ulong[] FindChanged(TState before, TState after)
    {
        using var culture = InvariantScope.Enter();
        try
        {
            return findChanged(before, after) is { } arguments ? [.. arguments.Select(GetKey).Distinct()] : [space];
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return [space];     // the reset calls the same function of the application, and fails only its subscriber
        }
    }
}

using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the keys that a command has changed for each <see cref="RowFilter"/> of a state machine. Thread-safe.</summary>
/// <remarks>The window keeps them with the command, because it has no old states, and a subscriber may continue at any position.</remarks>
internal sealed class RowKeys<TState>
{
    private readonly IFeedFilter<TState>[] filters;

    private RowKeys(IFeedFilter<TState>[] filters) => this.filters = filters;

    /// <returns>Null if the state machine has no such filter.</returns>
    public static RowKeys<TState>? Create(IStateMachine<TState> stateMachine) =>
        TableTypes.MayContainTable(typeof(TState)) && FindFilters(stateMachine).ToArray() is [_, ..] filters ? new(filters) : null;

    public static IEnumerable<IFeedFilter<TState>> FindFilters(IStateMachine<TState> stateMachine) =>
        stateMachine.Queries.OfType<IFeedFilter<TState>>().Where(filter => filter.FindRowKeys is not null);

    /// <returns>Null if a function of the application has thrown. That fails the subscribers of these filters, and not the node.</returns>
    public ulong[]? Find(TState before, TState after)
    {
        if (SameValue.IsSameState(before, after)) return [];

        using var culture = InvariantScope.Enter();
        try
        {
            return [.. filters.SelectMany(filter => filter.FindRowKeys!(before, after)).Distinct()];
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return null;
        }
    }
}

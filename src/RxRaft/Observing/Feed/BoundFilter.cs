using System.Collections.Generic;

namespace RxRaft;

/// <summary>A filter with its argument.</summary>
internal sealed record BoundFilter<TState>(Func<TState, TState> SelectState, Func<ICommand<TState>, AppliedCommand, bool> Includes)
{
    public required string Name { get; init; }

    /// <summary>Not null if the filter includes exactly the commands that have this key.</summary>
    public (ChangeKey Key, FilterKeys<TState> GetKeys)? Keyed { get; init; }

    /// <inheritdoc cref="IFeedFilter{TState}.RowKeys"/>
    public RowKeys<TState>? RowKeys { get; init; }
}

/// <summary>Returns the keys that a command has changed; null if they are unknown.</summary>
internal delegate IEnumerable<ChangeKey>? FilterKeys<TState>(ICommand<TState> command, AppliedCommand applied);

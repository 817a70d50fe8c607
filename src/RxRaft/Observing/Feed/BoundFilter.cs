using System.Collections.Generic;

namespace RxRaft;

/// <summary>A filter with its argument.</summary>
internal sealed record BoundFilter<TState>(Func<TState, TState> SelectState, Func<ICommand<TState>, AppliedCommand, bool> Includes)
{
    public required string Name { get; init; }

    /// <summary>Not null if the filter includes exactly the commands that have this key.</summary>
    public (ChangeKey Key, CommandKeys<ICommand<TState>, AppliedCommand> GetKeys)? Keyed { get; init; }
}

/// <summary>Returns the keys that a command has changed.</summary>
internal delegate IEnumerable<ChangeKey> CommandKeys<in TCommand, in TResult>(TCommand command, TResult result);

namespace RxRaft;

/// <summary>A filter with its argument.</summary>
internal sealed record BoundFilter<TState, TCommand, TResult>(Func<TState, TState> SelectState, Func<TCommand, TResult, bool> Includes);

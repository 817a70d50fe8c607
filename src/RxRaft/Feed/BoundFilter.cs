namespace RxRaft;

/// <summary>A filter with its argument.</summary>
internal sealed record BoundFilter<TState, TCommand, TResult>(Func<TState, TState> SelectState, Func<TCommand, TResult, bool> Includes)
{
    /// <summary>Turns an exception of one of the two functions into that which ends the subscription.</summary>
    public Func<Exception, Exception> CreateError { get; init; } = failure => failure;
}

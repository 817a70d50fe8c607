namespace RxRaft.Protocol;

/// <summary>An optional <see cref="RequestOutcome{TResult}"/> that needs no object if a command was applied. The default is none.</summary>
/// <param name="HasResult">Whether the outcome is <paramref name="Result"/>.</param>
/// <param name="Other">Otherwise the outcome, of any kind; null for none.</param>
internal readonly record struct CommandOutcome<TResult>(bool HasResult, TResult Result, RequestOutcome<TResult>? Other)
{
    public bool IsNone => !HasResult && Other is null;

    public static implicit operator CommandOutcome<TResult>(RequestOutcome<TResult> outcome) => new(false, default!, outcome);

    /// <summary>Returns the outcome as an object. It must not be none.</summary>
    public RequestOutcome<TResult> ToOutcome() => HasResult ? new RequestOutcome<TResult>.Applied(Result) : Other!;

    /// <summary>Returns the part of the outcome that a snapshot can store.</summary>
    public CommandOutcome<TResult> WithoutException() =>
        Other is RequestOutcome<TResult>.Failed failed ? failed with { Exception = null } : this;
}

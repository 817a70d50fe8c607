namespace RxRaft.Protocol;

/// <summary>An optional <see cref="RequestOutcome{TResult}"/> that needs no object if a command was applied.</summary>
/// <param name="Other">Null if the outcome is <paramref name="Result"/>. Otherwise the outcome, of any kind.</param>
internal readonly record struct CommandOutcome<TResult>(TResult Result, RequestOutcome<TResult>? Other)
{
    /// <summary>The outcome of an entry that answers no command.</summary>
    public static readonly CommandOutcome<TResult> None = new RequestOutcome<TResult>.Unknown();

    public bool IsNone => Other is not null && ReferenceEquals(Other, None.Other);

    public bool HasResult => Other is null or RequestOutcome<TResult>.Applied;

    /// <summary>Whether the command was applied. A node may lose a result, so no replicated decision may depend on having it.</summary>
    public bool IsApplied => HasResult || Other is RequestOutcome<TResult>.ResultLost;

    /// <summary>Whether another attempt in the same session may have another outcome.</summary>
    public bool IsRetryable =>
        Other is RequestOutcome<TResult>.NotLeader or RequestOutcome<TResult>.Busy or RequestOutcome<TResult>.Unknown;

    /// <summary>Whether this attempt was certainly not applied, and never will be.</summary>
    public bool HadNoEffect => Other is RequestOutcome<TResult>.NotLeader or RequestOutcome<TResult>.Busy
        or RequestOutcome<TResult>.Rejected or RequestOutcome<TResult>.SessionExpired;

    public static implicit operator CommandOutcome<TResult>(RequestOutcome<TResult> outcome) => new(default!, outcome);

    public RequestOutcome<TResult> ToOutcome() => Other ?? new RequestOutcome<TResult>.Applied(Result);

    /// <summary>Returns the outcome that is kept for repeated requests.</summary>
    /// <param name="featureLevel">The level at which the command was applied.</param>
    public RequestOutcome<TResult> ToStored(int featureLevel) =>
        Other ?? new RequestOutcome<TResult>.Applied(Result) { FeatureLevel = featureLevel };

    /// <summary>Returns the part of the outcome that a snapshot can store.</summary>
    public CommandOutcome<TResult> WithoutException() =>
        Other is RequestOutcome<TResult>.Failed failed ? failed with { Exception = null } : this;
}

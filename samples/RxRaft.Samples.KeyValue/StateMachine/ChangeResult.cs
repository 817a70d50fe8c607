namespace RxRaft.Samples.KeyValue;

/// <summary>Result of one <see cref="Change"/>.</summary>
internal closed record ChangeResult
{
    /// <summary>The change was applied and returns nothing else.</summary>
    public sealed record Ok : ChangeResult;

    /// <summary>The key had no value, or the condition of a SET did not hold.</summary>
    public sealed record NoValue : ChangeResult;

    public sealed record Integer(long Value) : ChangeResult;

    /// <summary>The value that the key had before the change.</summary>
    public sealed record OldValue(Bytes Value) : ChangeResult;

    /// <summary>The change was not applied.</summary>
    public sealed record Rejected(RejectionReason Reason) : ChangeResult;
}

/// <summary>Why a change was not applied. The numbers are stored in snapshots.</summary>
internal enum RejectionReason : byte
{
    NotAnInteger = 1,
    Overflow = 2,
    ValueTooLong = 3,
}

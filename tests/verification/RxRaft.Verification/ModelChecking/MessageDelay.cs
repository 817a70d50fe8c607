namespace RxRaft.Verification.ModelChecking;

/// <summary>Delay of a message, as far as it matters to its receiver.</summary>
internal enum MessageDelay
{
    /// <summary>No timeout of the receiver has expired.</summary>
    InTime,

    /// <summary>The receiver's minimum election timeout has expired since its last contact with a leader.</summary>
    AfterMinElectionTimeout,

    /// <summary>The requests that the receiver has forwarded to its leader have timed out.</summary>
    AfterForwardingTimeout,
}

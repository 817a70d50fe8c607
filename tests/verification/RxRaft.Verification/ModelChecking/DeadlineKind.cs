namespace RxRaft.Verification.ModelChecking;

/// <summary>A deadline of a node that can expire.</summary>
internal enum DeadlineKind
{
    /// <summary>Election timeout: the node has waited too long for a leader or for votes.</summary>
    Election,

    /// <summary>A candidate must repeat its vote request to the nodes that have not replied.</summary>
    VoteRequestRetry,

    /// <summary>A leader must send heartbeats.</summary>
    Heartbeat,

    /// <summary>A leader must send heartbeats, and its pending membership change or leadership transfer has timed out.</summary>
    HeartbeatAndRequestTimeout,

    /// <summary>A leader has received no replies from a quorum for too long.</summary>
    QuorumContact,

    /// <summary>A leader from an early election has waited long enough for the old lease.</summary>
    OldLease,

    /// <summary>A node without a place in a cluster must ask the listed members again.</summary>
    Discovery,
}

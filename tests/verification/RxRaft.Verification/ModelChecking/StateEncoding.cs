namespace RxRaft.Verification.ModelChecking;

/// <summary>Layout of a cluster state in a row of integers. The row starts with the component id of each node.</summary>
/// <param name="NodeCount">Number of nodes.</param>
/// <param name="MaxInflightMessages">Maximum number of in-flight messages.</param>
internal readonly record struct StateEncoding(int NodeCount, int MaxInflightMessages)
{
    /// <summary>Offset of four 8-bit counters, from the lowest byte: timeouts, heartbeats, crashes, duplicates.</summary>
    public int FaultCountersOffset => NodeCount;

    /// <summary>Offset of four 8-bit counters, from the lowest byte: proposals, reads, membership changes, transfers.</summary>
    public int RequestCountersOffset => NodeCount + 1;

    /// <summary>Offset of the component id of the <see cref="CommittedLog"/>.</summary>
    public int CommittedLogOffset => NodeCount + 2;

    /// <summary>Offset of the elected leaders: 4 bits for each term, with the node's index + 1, or 0 for none.</summary>
    public int LeadersOffset => NodeCount + 3;

    /// <summary>
    /// Offset of the pending reads: 8 bits for each read, with the number of entries that were committed when it was requested, + 1. The
    /// value is 0 when the read is completed.
    /// </summary>
    public int ReadsOffset => NodeCount + 4;

    /// <summary>Offset of three 8-bit counters, from the lowest byte: discoveries, wipes, returns of disks.</summary>
    public int IdentityCountersOffset => NodeCount + 5;

    /// <summary>Offset of 31 bits of the identity of the cluster that is known to exist; 0 if there is none yet.</summary>
    public int ClusterOffset => NodeCount + 6;

    /// <summary>Offset of the number of in-flight messages.</summary>
    public int MessageCountOffset => NodeCount + 7;

    /// <summary>Offset of the component ids of the in-flight messages, in ascending order.</summary>
    public int MessagesOffset => NodeCount + 8;

    /// <summary>Number of integers in a row.</summary>
    public int RowLength => MessagesOffset + MaxInflightMessages;

    /// <summary>Returns the value for <see cref="ClusterOffset"/>.</summary>
    public static int EncodeCluster(ClusterIdentity cluster) => cluster == ClusterIdentity.None ? 0 : unchecked((int)cluster.Value) | 1;
}

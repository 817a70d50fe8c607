namespace RxRaft;

/// <summary>How much space the storage of a node has left.</summary>
/// <remarks>The numbers are part of the journal format and must not change.</remarks>
public enum DiskSpace
{
    /// <summary>The storage has reported nothing, so every snapshot is assumed to fit.</summary>
    Unlimited = 0,

    /// <summary>More than the reserve is free.</summary>
    Sufficient = 1,

    /// <summary>Less than the reserve is free. As leader, the node rejects commands; as follower, it still stores them.</summary>
    Low = 2,

    /// <summary>The log can hardly grow any more. The node does not store commands even as follower.</summary>
    Exhausted = 3,
}

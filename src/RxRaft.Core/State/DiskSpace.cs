namespace RxRaft;

/// <summary>How much space the storage of a node has left.</summary>
/// <remarks>The numbers are part of the journal format and must not change.</remarks>
public enum DiskSpace
{
    /// <summary>The storage has reported nothing, so every snapshot is assumed to fit.</summary>
    Unlimited = 0,

    /// <summary>More than the reserve is free.</summary>
    Sufficient = 1,

    /// <summary>Less than the reserve is free. If the cluster needs this node, it accepts only essential commands.</summary>
    Low = 2,

    /// <summary>The reserve is used up. If the cluster needs this node, it accepts no commands. The node stores those in flight.</summary>
    Critical = 3,

    /// <summary>The log can hardly grow any more. The node does not store commands even as follower.</summary>
    Exhausted = 4,
}

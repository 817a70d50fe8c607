namespace RxRaft.Recording;

/// <summary>The type of a record in a journal file. The numbers are part of the file format.</summary>
internal enum JournalRecordType : byte
{
    /// <summary>The state at the beginning of a file.</summary>
    Checkpoint = 1,

    /// <summary>One input.</summary>
    Step = 2,

    /// <summary>A digest of the state after the steps so far.</summary>
    Digest = 3,

    /// <summary>The same, and the node has stopped.</summary>
    End = 4,

    /// <summary>The first record of a cluster journal.</summary>
    ClusterHeader = 5,

    /// <summary>An event in a cluster journal that is not a step.</summary>
    ClusterEvent = 6,
}

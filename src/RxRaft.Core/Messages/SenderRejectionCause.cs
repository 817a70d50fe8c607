namespace RxRaft.Protocol;

/// <summary>The reason why a node rejects the sender of a message.</summary>
/// <remarks>The numbers are part of the wire format and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum SenderRejectionCause
{
    /// <summary>The sender's log belongs to another cluster.</summary>
    OtherCluster = 0,

    /// <summary>The sender has the id of a voter, but not its disk.</summary>
    OtherDisk = 1,

    /// <summary>The sender's disk had a later start. Either the message was delayed, or the disk is a copy.</summary>
    EarlierStart = 2,

    /// <summary>The sender asks to join, but an operator has removed it.</summary>
    Removed = 3,

    /// <summary>The sender does not understand the cluster's library level.</summary>
    OldVersion = 4,

    /// <summary>The sender lacks entries that the same disk has acknowledged to this leader.</summary>
    LostEntries = 5,

    /// <summary>The node asks to join, but announces the address of a member.</summary>
    AddressInUse = 6,

    /// <summary>The message has no <see cref="RaftMessage.Sender"/>. Only for the receiver's log: a reply would lack it, too.</summary>
    Anonymous = 7,
}

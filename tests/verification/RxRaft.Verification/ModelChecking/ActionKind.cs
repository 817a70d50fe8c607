namespace RxRaft.Verification.ModelChecking;

/// <summary>Kind of a <see cref="ModelAction"/>. It determines the meaning of <see cref="ModelAction.Argument"/>.</summary>
internal enum ActionKind
{
    /// <summary>The node receives a message. The argument is the id of the <see cref="MessageComponent"/>.</summary>
    Deliver = MessageDelay.InTime,

    /// <summary>Like <see cref="Deliver"/>, with <see cref="MessageDelay.AfterMinElectionTimeout"/>.</summary>
    DeliverAfterMinElectionTimeout = MessageDelay.AfterMinElectionTimeout,

    /// <summary>Like <see cref="Deliver"/>, with <see cref="MessageDelay.AfterForwardingTimeout"/>.</summary>
    DeliverAfterForwardingTimeout = MessageDelay.AfterForwardingTimeout,

    /// <summary>A deadline of the node expires. The argument is the <see cref="DeadlineKind"/>.</summary>
    ExpireDeadline,

    /// <summary>A client proposes a command. The argument is the number of the proposal, from 0.</summary>
    Propose,

    /// <summary>A client requests a read. The argument is the number of the read, from 0.</summary>
    Read,

    /// <summary>A client requests a membership change. The argument is the number of the change, from 0.</summary>
    ChangeMembership,

    /// <summary>A client requests a leadership transfer. The argument is the index of the target node.</summary>
    TransferLeadership,

    /// <summary>The node crashes and restarts. The argument is 0.</summary>
    Crash,

    /// <summary>
    /// The node learns of a newer term from a rejected pre-vote. The lowest 4 bits of the argument are the index of the
    /// rejecting node; the bits above are its term.
    /// </summary>
    RejectPreVote,

    /// <summary>The node's leader refuses a connection. The argument is the index of the leader.</summary>
    RefuseConnection,

    /// <summary>The node's disk is removed, and the node restarts with a blank one. The argument is 0.</summary>
    Wipe,

    /// <summary>The node restarts with a disk that it had before. The argument is an index of <see cref="NodeDisks.Removed"/>.</summary>
    ReturnDisk,
}

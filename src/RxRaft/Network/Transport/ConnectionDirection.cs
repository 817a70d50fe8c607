namespace RxRaft.Transport;

/// <summary>The direction in which a connection carries messages.</summary>
[Experimental("RXRAFT001")]
public enum ConnectionDirection
{
    /// <summary>To the other node. This node opened the connection.</summary>
    Outbound,

    /// <summary>From the other node, which opened the connection.</summary>
    Inbound,
}

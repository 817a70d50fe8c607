namespace RxRaft.Links;

/// <summary>What happens to a <see cref="PeerLink"/>. All traffic is that of the current connection.</summary>
internal closed record LinkInput
{
    public sealed record Tick(Traffic Traffic) : LinkInput;

    /// <summary>A new connection has completed its handshake.</summary>
    public sealed record Welcomed(PeerWelcome Welcome, Traffic Traffic) : LinkInput;

    /// <summary>The current connection has ended.</summary>
    public sealed record Closed(string Reason) : LinkInput;

    public sealed record TrustChanged(Trust Trust) : LinkInput;

    /// <summary>The peer should announce one of these addresses. It has others than <paramref name="Dialed"/>, the one in use.</summary>
    public sealed record ExpectedAt(Seq<string> Announcements, HostAddress Dialed) : LinkInput;

    /// <summary>The address of the peer has refused a connection.</summary>
    public sealed record Refused : LinkInput;

    public sealed record InboundOpened : LinkInput;

    /// <summary>The connection from the peer was read to its end.</summary>
    public sealed record InboundEnded : LinkInput;
}

/// <summary>What a <see cref="PeerLink"/> wants done.</summary>
internal closed record LinkEffect
{
    public sealed record Dial(DialInput Input) : LinkEffect;

    public sealed record Ping : LinkEffect;

    /// <summary>Makes the new connection the current one.</summary>
    public sealed record UseNew : LinkEffect;

    public sealed record DiscardNew : LinkEffect;

    /// <summary>Ends the writing on the current connection, and keeps further messages for the new one.</summary>
    public sealed record Drain : LinkEffect;

    /// <summary>Closes the current connection.</summary>
    public sealed record Close(string Reason) : LinkEffect;

    /// <summary>Tells the node that the process of the peer has ended.</summary>
    public sealed record ReportLoss : LinkEffect;
}

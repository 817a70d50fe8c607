namespace RxRaft.Links;

/// <summary>Notices that the process of a peer has ended, once for each such loss.</summary>
/// <remarks>
/// The connection to the peer must have ended, and a new one must have been refused. The connection from the peer must have been read
/// to its end, too: a message from it would void the report.
/// </remarks>
internal sealed record PeerLoss
{
    private enum Stage { NotLost, Lost, Refused, Reported }

    public bool IsReportDue => Outbound == Stage.Refused && !HasInbound;

    private Stage Outbound { get; init; }

    private bool HasInbound { get; init; }

    public PeerLoss OnOutboundOpened() => this with { Outbound = Stage.NotLost };

    public PeerLoss OnOutboundEnded() => this with { Outbound = Stage.Lost };

    /// <summary>Forgets earlier refusals, because the peer is running.</summary>
    public PeerLoss OnInboundOpened() => new() { HasInbound = true, Outbound = Outbound == Stage.NotLost ? Outbound : Stage.Lost };

    public PeerLoss OnInboundEnded() => this with { HasInbound = false };

    public PeerLoss OnRefused() => Outbound == Stage.Lost ? this with { Outbound = Stage.Refused } : this;

    public PeerLoss OnReported() => this with { Outbound = Stage.Reported };
}

namespace RxRaft.Links;

/// <summary>The times of the connections between nodes. <c>TcpConnectionOptions</c> describes each of them.</summary>
internal sealed record LinkOptions(
    TimeSpan KeepAliveInterval, TimeSpan HandshakeTimeout, TimeSpan FrameTimeout, TimeSpan UnresponsivePeerTimeout)
{
    /// <summary>The time between two checks of a working connection. Checks are much of the cost of an idle node.</summary>
    public TimeSpan PongInterval => 4 * KeepAliveInterval;
}

namespace RxRaft.Links;

/// <summary>The times of the connections between nodes. <c>TcpConnectionOptions</c> describes each of them.</summary>
internal sealed record LinkSettings(
    TimeSpan KeepAliveInterval, TimeSpan HandshakeTimeout, TimeSpan FrameTimeout, TimeSpan UnresponsivePeerTimeout);

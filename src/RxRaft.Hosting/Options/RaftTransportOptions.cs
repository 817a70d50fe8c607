namespace RxRaft.Hosting;

/// <summary>Limits and timeouts of the connections between the nodes; see <see cref="TcpTransportOptions"/>.</summary>
public sealed class RaftTransportOptions
{
    /// <inheritdoc cref="TcpTransportOptions.MaxFrameBytes"/>
    public int MaxFrameBytes { get; set; } = 4 << 20;

    /// <inheritdoc cref="TcpTransportOptions.MaxQueuedBytes"/>
    public int MaxQueuedBytes { get; set; } = 16 << 20;

    /// <inheritdoc cref="TcpTransportOptions.MaxConcurrentHandshakes"/>
    public int MaxConcurrentHandshakes { get; set; } = 64;

    /// <inheritdoc cref="TcpTransportOptions.HandshakeTimeout"/>
    public TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="TcpTransportOptions.FrameTimeout"/>
    public TimeSpan FrameTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <inheritdoc cref="TcpTransportOptions.UnresponsivePeerTimeout"/>
    public TimeSpan UnresponsivePeerTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="TcpTransportOptions.MaxClients"/>
    public int MaxClients { get; set; } = 1_000;

    /// <inheritdoc cref="TcpTransportOptions.KeepAliveInterval"/>
    public TimeSpan KeepAliveInterval { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="TcpTransportOptions.ReceiveSpinTime"/>
    public TimeSpan ReceiveSpinTime { get; set; } = TimeSpan.FromMicroseconds(60);

    /// <inheritdoc cref="TcpTransportOptions.MinReconnectDelay"/>
    public TimeSpan MinReconnectDelay { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="TcpTransportOptions.MaxReconnectDelay"/>
    public TimeSpan MaxReconnectDelay { get; set; } = TimeSpan.FromSeconds(1);
}

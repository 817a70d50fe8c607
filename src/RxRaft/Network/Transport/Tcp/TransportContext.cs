namespace RxRaft.Transport;

/// <summary>What all parts of one <see cref="TcpTransport"/> share.</summary>
/// <param name="Options">Its options.</param>
/// <param name="Loop">Runs all decisions about its connections to and from peers.</param>
/// <param name="Tls">Null for plain text.</param>
/// <param name="Monitor">Gets all that it has to say.</param>
internal sealed record TransportContext(TcpTransportOptions Options, IEventLoop Loop, ITls? Tls, TransportMonitor Monitor)
{
    public INetwork Network => Options.Network;

    public LinkOptions LinkOptions =>
        new(Options.KeepAliveInterval, Options.HandshakeTimeout, Options.FrameTimeout, Options.UnresponsivePeerTimeout);

    public DialOptions DialOptions => new(Options.HandshakeTimeout, new(Options.MinReconnectDelay, Options.MaxReconnectDelay))
    {
        ProbeInterval = Options.KeepAliveInterval,
        MaxQuickHandshakes = (long)(Options.UnresponsivePeerTimeout / Options.KeepAliveInterval),
        HandshakeSpacing = Tls is null ? TimeSpan.Zero : Options.HandshakeTimeout / 8,
    };

    /// <summary>Starts a further loop, for work that must not delay the decisions. Throws if there is no free thread.</summary>
    public IEventLoop StartLoop(string purpose) => Network.StartLoop($"raft {Options.NodeId} {purpose}", Monitor.Halt);
}

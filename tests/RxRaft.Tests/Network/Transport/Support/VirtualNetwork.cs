using System.Collections.Generic;
using System.Net;
using Microsoft.Reactive.Testing;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The shipped transport with its default times on simulated sockets. Times are milliseconds; a round trip takes one.</summary>
internal sealed class VirtualNetwork
{
    public const int Port = 7000;

    /// <summary>No process listens there.</summary>
    public static readonly IPEndPoint Nowhere = GetAddress(new(200));

    private readonly TestScheduler time = new();

    public VirtualNetwork()
    {
        Sockets = new(time, seed: 1);
        Stranger = Sockets.StartProcess(GetAddress(new(100)).Address);
        Loop = Stranger.StartLoop("test", _ => { });
    }

    public SimulatedSockets Sockets { get; }

    /// <summary>A process that is no node.</summary>
    public SocketProcess Stranger { get; }

    /// <summary>A loop of that process.</summary>
    public IEventLoop Loop { get; }

    /// <summary>The attempts of S1 to connect.</summary>
    public List<(int Time, IPAddress Host)> Attempts { get; } = [];

    public int Now => (int)(time.Clock / TimeSpan.TicksPerMillisecond);

    public static IPEndPoint GetAddress(NodeId node) => new(new IPAddress([10, 0, 0, (byte)node.Value]), Port);

    public static TcpTransportOptions GetOptions(NodeId node) => new(TestClusterId, node, GetAddress(node)) { AllowPlaintext = true };

    public TestTransport Start(NodeId node, bool useTls = false) => Start(GetOptions(node), useTls);

    public TestTransport Start(TcpTransportOptions options, bool useTls = false)
    {
        var process = Sockets.StartProcess(options.Listen.Address);
        process.Tls = useTls ? new(options.NodeId) : null;
        if (options.NodeId == S1) process.OnConnecting = target => Attempts.Add((Now, target.Address));
        return TestTransport.Start(options with { Network = process });
    }

    /// <summary>Starts S2. It accepts S1, but does not connect to it, which would end the backoffs of S1.</summary>
    public TestTransport StartPeer(IPAddress? host = null, bool useTls = false)
    {
        var peer = Start(GetOptions(S2) with { Listen = new(host ?? GetAddress(S2).Address, Port) }, useTls);
        peer.Transport.AddPeer(S1, Nowhere);
        return peer;
    }

    /// <summary>Connects to the port of S1, and sends any bytes. Takes a round trip.</summary>
    public SimulatedSocket Connect(params byte[] bytes)
    {
        var socket = (SimulatedSocket)Stranger.Connect(GetAddress(S1), Loop, () => { }, failure => throw failure);
        Run(1);
        Assert.Equal(bytes.Length, socket.Write(bytes));
        return socket;
    }

    /// <summary>Loses all packets from S1 to a host.</summary>
    public void Cut(IPAddress host) => Sockets.GetPath(GetAddress(S1).Address, host).IsBlocked = true;

    public void Run(double milliseconds) => time.AdvanceBy((long)(milliseconds * TimeSpan.TicksPerMillisecond));

    /// <returns>The time that it has taken, rounded down.</returns>
    public int RunUntil(Func<bool> condition)
    {
        const double Step = 0.25;
        var elapsed = 0.0;
        for (; !condition(); elapsed += Step)
        {
            Assert.True(elapsed < 60_000, "It has not happened within a minute");
            Run(Step);
        }

        return (int)elapsed;
    }

    /// <inheritdoc cref="RunUntil"/>
    public int RunUntilConnected(TestTransport node, NodeId peer) => RunUntil(() => node.Transport.IsReachable(peer));
}

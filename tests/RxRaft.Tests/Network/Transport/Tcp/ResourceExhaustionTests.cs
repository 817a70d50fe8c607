using System.IO;
using System.Net.Sockets;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>The transport reports that the operating system has no free sockets or threads, and tries again.</summary>
public sealed class ResourceExhaustionTests
{
    private static readonly SocketException TooManySockets = new((int)SocketError.TooManyOpenSockets);
    private static readonly TransportEvent.OperationFailed AcceptFailed = new("accept", TooManySockets.Message);

    private readonly VirtualNetwork network = new();

    [Fact]
    public void Failure_to_create_a_socket_is_reported_and_retried()
    {
        var node = network.Start(S1);
        node.Transport.AddPeer(S2, network.StartPeer().Transport.LocalEndPoint);

        Exhaust(node, milliseconds: 149);

        Assert.Equal(3, network.RunUntilConnected(node, S2));
        Assert.Equal(3, node.Transport.Counters.FailedConnectionAttempts);
        Assert.Equal($"TCP handshake: {TooManySockets.Message}", Assert.Single(node.GetEvents<TransportEvent.ConnectFailed>()).Detail);
    }

    [Fact]
    public void Failure_to_accept_a_connection_is_reported_and_retried()
    {
        var (node, peer) = (network.Start(S1), network.Start(S2));
        ConnectAll(node, peer);

        Exhaust(node, milliseconds: 100);

        Assert.Equal(1, network.RunUntilConnected(peer, S1));
        Assert.Equal([AcceptFailed, AcceptFailed], node.GetEvents<TransportEvent.OperationFailed>());
    }

    [Fact]
    public void Failure_to_start_a_thread_closes_only_that_connection()
    {
        var node = network.Start(S1);
        node.Transport.AddPeer(S2, GetAddress(S2));
        var client = network.Connect(RawClient.EncodeHello());

        Exhaust(node, milliseconds: 2);

        Assert.Equal([AcceptFailed], node.GetEvents<TransportEvent.OperationFailed>());
        client.Read(new byte[1_000]);       // the Welcome
        Assert.Throws<EndOfStreamException>(() => client.Read(new byte[1]));
        var peer = network.Start(S2);
        ConnectAll(node, peer);
        Assert.Equal(2, network.RunUntilConnected(peer, S1));
        Assert.Empty(node.Transport.Counters.RejectedConnections);
    }

    private void Exhaust(TestTransport node, int milliseconds)
    {
        node.Process.IsExhausted = true;
        network.Run(milliseconds);
        node.Process.IsExhausted = false;
    }
}

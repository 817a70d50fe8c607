using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A TCP transport on a loopback port, or on a <see cref="VirtualNetwork"/>. Records received messages and events.</summary>
internal sealed class TestTransport : IAsyncDisposable
{
    /// <summary>Maximum time to wait for something that must happen.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public static readonly ClusterName TestClusterId = new("Test");
    public static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    private readonly ConcurrentQueue<Input.Receive> receivedMessages = new();
    private readonly ConcurrentQueue<TransportEvent> raisedEvents = new();
    private readonly IObservable<Input.Receive> received;
    private readonly IObservable<TransportEvent> events;

    private TestTransport(TcpTransport transport)
    {
        Transport     = transport;
        received = transport.Received.SelectMany(batch => batch).Replay().AutoConnect(0);
        events   = transport.SynchronousEvents.Replay().AutoConnect(0);
        received.Subscribe(receivedMessages.Enqueue);
        events.Subscribe(raisedEvents.Enqueue);
    }

    public TcpTransport Transport { get; }

    public IReadOnlyCollection<Input.Receive> ReceivedMessages => receivedMessages;

    public IReadOnlyCollection<TransportEvent> RaisedEvents => raisedEvents;

    /// <summary>Only on a <see cref="VirtualNetwork"/>.</summary>
    public SocketProcess Process => (SocketProcess)Transport.Clients.Options.Network;

    /// <summary>Options with short reconnect delays. Port 0 selects a free port.</summary>
    public static TcpTransportOptions CreateOptions(NodeId self, int port = 0) => new(TestClusterId, self, new(IPAddress.Loopback, port))
    {
        MinReconnectDelay = TimeSpan.FromMilliseconds(5),
        MaxReconnectDelay = TimeSpan.FromMilliseconds(100),
    };

    public static TestTransport Start(TcpTransportOptions options) => new(TcpTransport.Start(options));

    public static TestTransport Start(NodeId self, int port = 0) => Start(CreateOptions(self, port));

    /// <summary>Makes every transport a peer of every other one.</summary>
    public static void ConnectAll(params TestTransport[] transports)
    {
        foreach (var transport in transports)
            foreach (var peer in transports.Where(other => other != transport))
                transport.Transport.AddPeer(peer.Transport.NodeId, peer.Transport.LocalEndPoint);
    }

    public T[] GetEvents<T>() where T : TransportEvent => [.. raisedEvents.OfType<T>()];

    /// <summary>Returns the first event of a type, past or future.</summary>
    public async Task<T> WaitForEvent<T>(Func<T, bool>? condition = null) where T : TransportEvent
    {
        try
        {
            return await events.OfType<T>().FirstAsync(condition ?? (_ => true)).Timeout(MaxWait);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"No {typeof(T).Name}, but {string.Join("; ", raisedEvents)}");
        }
    }

    /// <summary>Waits until this node has connected to a peer. Earlier messages to the peer may be dropped.</summary>
    /// <param name="peer">The other node.</param>
    /// <param name="times">How many connections to wait for, including past ones.</param>
    public Task WaitForConnection(NodeId peer, int times = 1) => WaitForEvent<TransportEvent.Connected>(
        connected => connected.Peer == peer && connected.Direction == ConnectionDirection.Outbound && --times == 0);

    /// <summary>Waits until this node has received a message.</summary>
    public async Task<Input.Receive> WaitForMessage(RaftMessage message) =>
        await received.FirstAsync(arrived => GeneratedMessages.AreEqual(arrived.Message, message)).Timeout(MaxWait);

    /// <summary>Sends messages together.</summary>
    public void Send(NodeId to, params IEnumerable<RaftMessage> messages)
    {
        foreach (var message in messages) Transport.Send(to, message);
        Transport.Flush();
    }

    public ValueTask DisposeAsync() => Transport.DisposeAsync();
}

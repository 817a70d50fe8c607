using System.Linq;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A connection is assessed by the answers of the other node.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class KeepAliveTests
{
    private static readonly RaftMessage Heartbeat = new RaftMessage.AppendEntries(new(1), new(1), LogPosition.Zero, [], new(0));
    private static readonly TimeSpan LongerThanOverdue = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Idle_connection_through_a_dead_relay_is_replaced(bool useTls, bool keepsReturnPath)
    {
        await using var link = await Link.Connect(useTls);
        link.Relay.KeepsReturnPath = keepsReturnPath;

        link.Relay.BreakOnlyExistingConnections();
        await link.Sender.WaitForConnection(S2, times: 2);
        link.Sender.Send(S2, Heartbeat);

        await link.Receiver.WaitForMessage(Heartbeat);
        Assert.Matches(@"^S2 has not answered for [\d.]+ s, but answers on a new connection", link.Disconnections[0]);
    }

    [Fact]
    public async Task Latest_heartbeat_is_repeated_on_the_new_connection()
    {
        await using var link = await Link.Connect();

        link.Relay.BreakOnlyExistingConnections();
        link.Sender.Send(S2, Heartbeat);

        await link.Receiver.WaitForMessage(Heartbeat);
    }

    [Fact]
    public async Task Heartbeat_is_repeated_only_once()
    {
        await using var sender = Start(S1);
        var (address, received) = (FreePorts.GetEndPoint(), 0);
        var marker = new RaftMessage.ReadIndex(new(1), new(1));
        sender.Transport.AddPeer(S2, address);
        sender.Send(S2, Heartbeat);

        for (var connection = 1; connection <= 3; connection++)
        {
            await using var receiver = Start(S2, address.Port);
            receiver.Transport.AddPeer(S1, sender.Transport.LocalEndPoint);
            await sender.WaitForConnection(S2, times: connection);
            if (connection == 3) sender.Send(S2, marker);
            await receiver.WaitForMessage(connection == 3 ? marker : Heartbeat);
            received += receiver.ReceivedMessages.Count(input => input.Message is RaftMessage.AppendEntries);
        }

        Assert.Equal(2, received);
    }

    [Fact]
    public async Task Connection_that_ends_without_a_byte_does_not_count_as_rejected()
    {
        await using var node = Start(CreateOptions(S1) with { HandshakeTimeout = Never });
        using var client = await RawClient.Connect(node);
        var stream = client.GetStream();

        client.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(System.IO.Stream.Null).WaitAsync(MaxWait);

        Assert.Empty(node.Transport.Counters.RejectedConnections);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silent_connection_is_closed_even_without_a_replacement(bool sendsSteadily)
    {
        await using var link = await Link.Connect(unresponsivePeerTimeout: LongerThanOverdue);

        link.Relay.BreakAllConnections();
        await WaitUntil(() =>
        {
            if (sendsSteadily) link.Sender.Send(S2, Heartbeat);
            return link.Disconnections.Length > 0;
        });

        var closed = await link.Sender.WaitForEvent<TransportEvent.Disconnected>();
        Assert.EndsWith("the node or the network is down", closed.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_is_kept_when_the_latency_of_the_network_rises()
    {
        await using var link = await Link.Connect();

        // The TCP handshake is slow too. Otherwise a late timer of the relay would let a new connection overtake the old one.
        link.Relay.Delay = 2 * LongerThanOverdue;
        link.Relay.ConnectDelay = 2 * link.Relay.Delay;
        link.Sender.Send(S2, Heartbeat);

        await link.Receiver.WaitForMessage(Heartbeat);
        Assert.Empty(link.Disconnections);
    }

    [Fact]
    public async Task Connection_is_kept_while_the_peer_is_too_busy_to_read()
    {
        await using var link = await Link.Connect();
        using var work = new BlockingWork();
        using var subscription = link.Receiver.Transport.Received.Subscribe(_ => work.Run());

        link.Sender.Send(S2, Heartbeat);
        await Observable.Timer(LongerThanOverdue);
        work.Release();

        Assert.Empty(link.Disconnections);
    }

    private static async Task WaitUntil(Func<bool> condition) =>
        await Observable.Interval(TimeSpan.FromMilliseconds(10)).FirstAsync(_ => condition()).Timeout(MaxWait);

    /// <summary>S1, connected to S2 through a relay. No timeout ends a connection or an attempt.</summary>
    private sealed record Link(TestTransport Sender, Relay Relay, TestTransport Receiver) : IAsyncDisposable
    {
        public string[] Disconnections => [.. Sender.RaisedEvents.OfType<TransportEvent.Disconnected>().Select(lost => lost.Detail)];

        public static async Task<Link> Connect(bool useTls = false, TimeSpan? unresponsivePeerTimeout = null)
        {
            var (sender, receiver) = (StartNode(S1), StartNode(S2));
            var relay = new Relay(receiver.Transport.LocalEndPoint);
            receiver.Transport.AddPeer(S1, FreePorts.GetEndPoint());
            sender.Transport.AddPeer(S2, relay.Address);
            await sender.WaitForConnection(S2);
            return new(sender, relay, receiver);

            TestTransport StartNode(NodeId id) => Start(CreateOptions(id) with
            {
                HandshakeTimeout = Never,
                UnresponsivePeerTimeout = unresponsivePeerTimeout ?? Never,
                Tls = useTls ? TestCertificates.CreateTlsOptions(id) : null,
            });
        }

        public async ValueTask DisposeAsync()
        {
            await Sender.DisposeAsync();
            await Receiver.DisposeAsync();
            Relay.Dispose();
        }
    }
}

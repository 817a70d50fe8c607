using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A connection gets past every slow or dead step. Unless stated otherwise, no timeout helps it.</summary>
public sealed class AddressRaceTests
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly IPAddress V6 = IPAddress.IPv6Loopback, V4 = IPAddress.Loopback;
    private static readonly Task<IPAddress[]> NoAnswer = new TaskCompletionSource<IPAddress[]>().Task;

    private readonly int port = FreePorts.GetEndPoint().Port;

    private DnsEndPoint Name => new("peer", port);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Node_connects_although_the_first_address_is_dead(bool accepts, bool useTls)
    {
        if (!DeadAddress.IsSupported) return;

        using var dead = new DeadAddress(new(V6, port), accepts);
        await using var peer = StartPeer(V4, useTls);
        await using var node = StartNode(Resolving(V6, V4), useTls);

        await node.WaitForConnection(S2);

        var message = new RaftMessage.TimeoutNow(new(1), new(2));
        node.Send(S2, message);
        await peer.WaitForMessage(message);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public async Task Node_connects_although_the_lookup_of_the_other_family_never_ends(string host)
    {
        if (!FreePorts.HasIPv6) return;

        var address = IPAddress.Parse(host);
        await using var peer = StartPeer(address);
        await using var node = StartNode(new()
        {
            Resolve = name => name.AddressFamily == address.AddressFamily ? Task.FromResult<IPAddress[]>([address]) : NoAnswer,
        });

        await node.WaitForConnection(S2);
    }

    [Fact]
    public async Task Refusal_of_the_address_in_use_is_reported_while_another_one_is_dead()
    {
        if (!DeadAddress.IsSupported) return;

        using var dead = new DeadAddress(new(V6, port), accepts: false);
        await using var node = StartNode(Resolving(V6, V4));
        var report = node.Transport.RefusedConnections.FirstAsync().Timeout(MaxWait).ToTask();

        await using (StartPeer(V4)) await node.WaitForConnection(S2);

        Assert.Equal(S2, await report);
    }

    [Fact]
    public async Task Refusal_of_an_address_that_never_worked_is_not_reported()
    {
        await using var peer = StartPeer(V4);
        using var thread = new SocketThread("test");
        var refusals = 0;
        var options = CreateOptions(S1) with { HandshakeTimeout = Never, Platform = Resolving(V6, V4) };
        await using var connector = new PeerConnector(options, S2, Name, null, new(), thread) { OnRefused = () => refusals++ };

        using var connection = await thread.Run(() => connector.ConnectAsync(() => true, default)).WaitAsync(MaxWait);

        Assert.Equal(0, refusals);
    }

    [Fact]
    public async Task Families_take_turns_and_the_address_that_worked_comes_first()
    {
        if (!DeadAddress.IsSupported) return;

        await using var peer = StartPeer(IPAddress.Parse("127.0.0.3"));
        var tried = new ConcurrentQueue<string>();
        var platform = Resolving(V4, IPAddress.Parse("127.0.0.2"), peer.Transport.LocalEndPoint.Address, V6, IPAddress.Parse("ff02::1"));
        using var thread = new SocketThread("test");
        var dialer = new Dialer(platform with { AttemptDelay = Never, CreateSocket = CreateSocket }, thread, Never);

        for (var i = 0; i < 2; i++) (await Connect(dialer)).Dispose();

        Assert.Equal("::1 127.0.0.1 ff02::1 127.0.0.2 127.0.0.3 127.0.0.3", string.Join(' ', tried));

        Socket CreateSocket(EndPoint address)
        {
            tried.Enqueue($"{((IPEndPoint)address).Address}");
            return SocketExtensions.CreateFor(address);
        }
    }

    [Fact]
    public async Task Answer_that_comes_after_the_timeout_is_used_by_the_next_attempt()
    {
        using var thread = new SocketThread("test");
        var (answer, lookups) = (new TaskCompletionSource<IPAddress[]>(), 0);
        var platform = new TransportPlatform { SupportsIPv6 = false, Resolve = _ => ++lookups == 1 ? answer.Task : NoAnswer };
        var dialer = new Dialer(platform, thread, TimeSpan.FromMilliseconds(20)) { LookupLifetime = Never };
        var first = await Assert.ThrowsAsync<ConnectFailedException>(() => Connect(dialer));

        answer.SetResult([V4]);
        var second = await Assert.ThrowsAsync<ConnectFailedException>(() => Connect(dialer));

        Assert.Equal("Lookup of the IPv4 addresses: No answer within 0.02 s", first.Message);
        Assert.StartsWith($"TCP handshake with 127.0.0.1:{port}: ", second.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "RxRaft")]
    [InlineData(true, "TLS")]
    public async Task Error_names_each_address_and_its_step(bool useTls, string step)
    {
        if (!DeadAddress.IsSupported) return;

        using DeadAddress vanishing = new(new(V6, port), accepts: false), silent = new(new(V4, port), accepts: true);
        var platform = Resolving(V6, V4, IPAddress.Parse("127.0.0.2")) with { AttemptDelay = TimeSpan.Zero };
        await using var node = StartNode(platform, useTls, handshakeTimeout: TimeSpan.FromSeconds(0.2));

        await node.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Detail ==
            $"{step} handshake with 127.0.0.1:{port}: No answer within 0.2 s; TCP handshake with 127.0.0.2:{port}: Connection refused; "
            + $"TCP handshake with [::1]:{port}: No answer within 0.2 s");
    }

    private static TransportPlatform Resolving(params IPAddress[] addresses) => new() { Resolve = _ => Task.FromResult(addresses) };

    private Task<OutboundSocket> Connect(Dialer dialer) => dialer.Thread
        .Run(() => dialer.ConnectAsync(Name, (socket, _) => Task.FromResult(socket), CancellationToken.None)).WaitAsync(MaxWait);

    private TestTransport StartNode(TransportPlatform platform, bool useTls = false, TimeSpan? handshakeTimeout = null)
    {
        var node = Start(CreateOptions(S1) with
        {
            Platform = platform,
            AllowPlaintext = true,
            HandshakeTimeout = handshakeTimeout ?? Never,
            Tls = useTls ? TestCertificates.CreateTlsOptions(S1) : null,
        });
        node.Transport.AddPeer(S2, Name);
        return node;
    }

    private TestTransport StartPeer(IPAddress host, bool useTls = false)
    {
        var tls = useTls ? TestCertificates.CreateTlsOptions(S2) : null;
        var peer = Start(CreateOptions(S2) with { Listen = new(host, port), HandshakeTimeout = Never, Tls = tls });
        peer.Transport.AddPeer(S1, FreePorts.GetEndPoint());
        return peer;
    }
}

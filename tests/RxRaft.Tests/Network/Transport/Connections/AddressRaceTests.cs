using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A connection gets past every slow or dead step. The sockets are real, and no timeout helps.</summary>
public sealed class AddressRaceTests
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly IPAddress V6 = IPAddress.IPv6Loopback, V4 = IPAddress.Loopback;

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
        var lateAnswer = new TaskCompletionSource<IPAddress[]>();
        await using var node = StartNode(new()
        {
            LookUp = name => name.AddressFamily == address.AddressFamily ? [address] : lateAnswer.Task.Result,
        });

        await node.WaitForConnection(S2);
        lateAnswer.SetResult([]);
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

    private static SocketNetwork Resolving(params IPAddress[] addresses) => new() { LookUp = _ => addresses };

    private TestTransport StartNode(SocketNetwork network, bool useTls = false)
    {
        var node = Start(CreateOptions(S1) with
        {
            Network = network,
            AllowPlaintext = true,
            HandshakeTimeout = Never,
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

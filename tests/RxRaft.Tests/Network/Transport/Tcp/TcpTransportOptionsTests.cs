using System.Collections.Generic;
using System.Net;

namespace RxRaft.Tests;

public sealed class TcpTransportOptionsTests
{
    private static readonly TcpTransportOptions ValidOptions = new(new("Test"), new(1), new(IPAddress.Loopback, 0));

    [Fact]
    public void All_invalid_options_are_reported_together_with_their_values()
    {
        var failure = Assert.Throws<ArgumentException>(() => TcpTransport.Start(ValidOptions with
        {
            MaxFrameBytes           = 4_095,
            MaxQueuedBytes          = 4_000,
            MaxConcurrentHandshakes = 0,
            HandshakeTimeout        = TimeSpan.Zero,
            FrameTimeout            = TimeSpan.FromHours(2),
            UnresponsivePeerTimeout = TimeSpan.FromSeconds(-1),
            MinReconnectDelay       = TimeSpan.FromSeconds(2),
            Peers                   = new Dictionary<NodeId, EndPoint> { [new(2)] = new DnsEndPoint("two", 0) },
        }));

        Assert.Equal(
            "MaxFrameBytes is 4095: it must be 4096 to 67108864; "
            + "MaxQueuedBytes is 4000: it must be MaxFrameBytes to 268435456; "
            + "MaxConcurrentHandshakes is 0: it must be above 0; "
            + "MaxReconnectDelay is 00:00:01: it must not be below MinReconnectDelay, 00:00:02; "
            + "HandshakeTimeout is 00:00:00: it must be above 0 and at most one hour; "
            + "FrameTimeout is 02:00:00: it must be above 0 and at most one hour; "
            + "UnresponsivePeerTimeout is -00:00:01: it must be above 0 and at most one hour; "
            + "The address of S2, two:0, has port 0", failure.Message);
    }

    [Fact]
    public void Node_id_0_is_invalid_for_the_node_and_for_its_peers()
    {
        Assert.Equal("NodeId is S0: node ids start at 1",
            Assert.Throws<ArgumentException>((ValidOptions with { NodeId = new(0) }).Validate).Message);
        Assert.Equal("S0 is among the peers: node ids start at 1", Assert.Throws<ArgumentException>((ValidOptions with
        {
            Peers = new Dictionary<NodeId, EndPoint> { [new(0)] = new IPEndPoint(IPAddress.Loopback, 7) },
        }).Validate).Message);
    }

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("::1", true)]
    [InlineData("127.3.2.1", true)]
    [InlineData("0.0.0.0", false)]
    [InlineData("10.0.0.1", false)]
    public void Listening_without_TLS_requires_a_loopback_address_or_AllowPlaintext(string address, bool isValid)
    {
        var options = ValidOptions with { Listen = new(IPAddress.Parse(address), 0) };
        if (isValid) Assert.Same(options, options.Validate());
        else Assert.Contains("without Tls it must be a loopback address", Assert.Throws<ArgumentException>(options.Validate).Message,
            StringComparison.Ordinal);

        var allowed = options with { AllowPlaintext = true };
        Assert.Same(allowed, allowed.Validate());
    }

    [Fact]
    public void Error_message_shows_a_DNS_name_as_it_was_configured() => Assert.Equal(
        "The address of S2 is kv-1.kv:7000: without Tls it must be a loopback address, unless AllowPlaintext is true",
        ValidOptions.FindPeerProblem(new(2), new DnsEndPoint("kv-1.kv", 7_000)));
}

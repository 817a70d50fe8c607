using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Net;
using System.Threading.Tasks;
using static RxRaft.Client.ServingCluster;
using Put = RxRaft.Testing.KeyValueCommand.Put;

namespace RxRaft.Client;

/// <summary>Clusters and clients on networks that are slow, partly dead, or without IPv4.</summary>
public sealed class NetworkTests
{
    private static readonly NodeId S1 = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_connects_although_the_first_address_is_dead(bool accepts)
    {
        if (!DeadAddress.IsSupported) return;

        await using var cluster = new ServingCluster(1).StartAll();
        var port = cluster.Addresses[S1].Port;
        using var dead = new DeadAddress(new(IPAddress.IPv6Loopback, port), accepts);

        var client = cluster.Connect(options => options with
        {
            Addresses = [$"node:{port}"],
            AllowPlaintext = true,
            Network = new SocketNetwork { LookUp = _ => [IPAddress.IPv6Loopback, IPAddress.Loopback] },
        });

        await client.ProposeAsync(new Put("x", "1"));
    }

    [Fact]
    public async Task Cluster_with_only_IPv6_addresses_serves_a_client_that_learns_them_and_survives_its_leader()
    {
        if (!FreePorts.HasIPv6) return;

        await using var cluster = new ServingCluster(3);
        foreach (var address in cluster.Addresses.Values) address.Address = IPAddress.IPv6Loopback;
        var leader = await cluster.StartAll().WaitForLeader();
        var connected = new ConcurrentDictionary<string, bool>();
        var client = cluster.Connect(options => options with
        {
            Addresses = [$"[::1]:{cluster.Addresses[leader].Port}"],
            OnConnectionChanged = change => connected[change.Address] = true,
        });
        await client.ProposeAsync(new Put("x", "1"));
        await WaitUntil(() => connected.Count == 3);

        await cluster.Stop(leader);

        Assert.Equal("1", await client.ReadAsync(Get.For("x")));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Command_and_answer_that_need_longer_than_the_silence_timeout_arrive()
    {
        await using var cluster = new ServingCluster(1)
        {
            ConfigureTransport = options => options with { Peers = new Dictionary<NodeId, EndPoint>() },    // no way past the relay
        }.StartAll();
        using var relay = new Relay(cluster.Addresses[S1]) { BytesPerSecond = 800_000 };
        var client = cluster.Connect(
            options => options with { Addresses = [$"{relay.Address}"], SilenceTimeout = TimeSpan.FromSeconds(0.5) });
        var value = new string('x', 800_000);

        await client.ProposeAsync(new Put("x", value));

        Assert.Equal(value, await client.ReadAsync(Get.For("x")));
    }
}

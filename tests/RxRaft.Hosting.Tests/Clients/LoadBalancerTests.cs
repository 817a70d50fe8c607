using System.Linq;
using System.Net;
using System.Threading.Tasks;
using Put = RxRaft.Testing.KeyValueCommand.Put;

namespace RxRaft.Client;

/// <summary>A client whose only address is a load balancer. It cannot reach those that it learns from the nodes.</summary>
public sealed class LoadBalancerTests
{
    private static readonly NodeId[] Nodes = [new(1), new(2), new(3)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Client_leaves_a_node_that_has_lost_its_peers(bool isLeader)
    {
        var cluster = new VirtualServingCluster(3);
        var lonely = cluster.Members.First(member => member.IsLeader == isLeader).Address;
        var others = cluster.Members.Select(member => member.Address).Except([lonely]).ToList();
        var process = cluster.Sockets.StartProcess(IPAddress.Parse("127.0.2.1"));
        var balancer = new SimulatedRelay(process, port: 80, [lonely, lonely, .. others]);      // the first probe has no luck
        foreach (var member in cluster.Members) cluster.Cut(VirtualServingCluster.ClientHost, member.Process.Host);
        var client = cluster.Connect(options => options with { Addresses = [$"{balancer.Address}"] });
        cluster.Run(TimeSpan.FromSeconds(3));
        Assert.Equal(1, balancer.AcceptedConnections);

        foreach (var other in others) cluster.Cut(lonely.Address, other.Address);
        var write = client.ProposeAsync(new Put("x", "1"));

        Assert.InRange(cluster.RunUntil(() => write.IsCompletedSuccessfully), 2_000, 3_000);       // a probe each second
        Assert.Equal(3, balancer.AcceptedConnections);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Client_on_real_sockets_leaves_a_node_that_has_lost_its_peers()
    {
        await using var cluster = new ServingCluster(3)
        {
            ConfigureTransport = options => options with
            {
                // The client does not allow plain text to a name.
                Peers = options.Peers.ToDictionary(
                    peer => peer.Key, EndPoint (peer) => new DnsEndPoint("inside", ((IPEndPoint)peer.Value).Port)),
                AllowPlaintext = true,
                Network = new SocketNetwork { LookUp = _ => [IPAddress.Loopback] },
            },
        }.StartAll();
        await cluster.WaitForLeader();
        using var balancer = new Relay(cluster.Addresses[Nodes[0]]);
        var client = cluster.Connect(options => options with { Addresses = [$"{balancer.Address}"] });
        await client.ProposeAsync(new Put("x", "1"));

        balancer.Target = cluster.Addresses[Nodes[1]];
        foreach (var peer in Nodes[1..]) cluster.GetTransport(Nodes[0]).RemovePeer(peer);

        await client.ProposeAsync(new Put("x", "2"));
        Assert.InRange(balancer.AcceptedConnections, 2, int.MaxValue);
    }
}

using System.Net;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Transport;

namespace Examples;

public sealed class TcpExample
{
    [Fact]
    public async Task Nodes_over_TCP_and_on_disk_agree_and_a_later_one_joins()
    {
        var root  = Directory.CreateTempSubdirectory("rxraft-example-");
        var cluster = new ClusterName("bank");
        var four = FreeAddresses.Take(4).Index().ToDictionary(peer => new NodeId((ulong)peer.Index + 1), peer => (EndPoint)peer.Item);
        var three = four.Where(peer => peer.Key.Value <= 3).ToDictionary();
        var (founded, joined) = (new TaskCompletionSource(), new TaskCompletionSource());
        var limit = TimeSpan.FromSeconds(60);

        var first = Task.WhenAll(three.Keys.Select(id => DepositAsync(id, three, Path.Combine(root.FullName, $"{id}"))));
        await founded.Task.WaitAsync(limit);
        var later = await DepositAsync(new(4), four, Path.Combine(root.FullName, "S4"));

        Assert.Equal([100, 200, 300], (await first).Order());
        Assert.Equal(400, later);
        root.Delete(recursive: true);

        async Task<long> DepositAsync(NodeId id, Dictionary<NodeId, EndPoint> peers, string directory)
        {
            // begin-snippet: hosting-without-host
            await using var transport = TcpTransport.Start(new(cluster, id, (IPEndPoint)peers[id]) { Peers = peers });
            using var storage = FileStorage.Open(directory, cluster, id);
            await using var node = RaftNode.Start(new()
            {
                Id = id,
                InitialConfiguration = ClusterConfiguration.OfNodes(peers.Keys),
                Transport = transport,
                Storage = storage,
            }, new Bank());
            // end-snippet

            var balance = await node.GetClient<Balances>().ProposeAsync(new Deposit("ada", 100));
            if (balance == 300) founded.SetResult();
            using var members = node.Membership.Subscribe(configuration =>
            {
                if (balance == 400 && configuration.IsVoter(id)) joined.TrySetResult();
            });
            await joined.Task.WaitAsync(limit);             // the others still need a quorum
            return balance;
        }
    }
}

using System.Net;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Transport;

namespace Examples.Composing;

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

        var first = Task.WhenAll(three.Keys.Select(id => TransferAsync(id, three, Path.Combine(root.FullName, $"{id}"))));
        await founded.Task.WaitAsync(limit);
        var later = await TransferAsync(new(4), four, Path.Combine(root.FullName, "S4"));

        Assert.Equal([70, 80, 90], (await first).Order());
        Assert.Equal(60, later);
        root.Delete(recursive: true);

        async Task<int> TransferAsync(NodeId id, Dictionary<NodeId, EndPoint> peers, string directory)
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
            }, new Ledger());
            // end-snippet

            var balance = await node.GetClient<Accounts>().ProposeAsync(new Transfer("ada", "bob", 10));
            if (balance == 70) founded.SetResult();
            using var members = node.Membership.Subscribe(configuration =>
            {
                if (balance == 60 && configuration.IsVoter(id)) joined.TrySetResult();
            });
            await joined.Task.WaitAsync(limit);             // the others still need a quorum
            return balance;
        }
    }
}

using System.Net;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Transport;

namespace Examples;

public sealed class TcpExample
{
    [Fact]
    public async Task Nodes_over_TCP_and_on_disk_agree()
    {
        var root  = Directory.CreateTempSubdirectory("rxraft-example-");
        var cluster = new ClusterId("bank");
        var peers = FreeAddresses.Take(3).Index().ToDictionary(peer => new NodeId((ulong)peer.Index + 1), peer => (EndPoint)peer.Item);
        var all   = new TaskCompletionSource();
        var answered = 0;

        var balances = await Task.WhenAll(peers.Keys.Select(id => DepositAsync(id, Path.Combine(root.FullName, $"{id}"))));

        Assert.Equal([100, 200, 300], balances.Order());
        root.Delete(recursive: true);

        async Task<long> DepositAsync(NodeId id, string directory)
        {
            // example
            await using var transport = TcpTransport.Start(new(cluster, id, (IPEndPoint)peers[id]) { Peers = peers });
            using var storage = FileStorage.Open(directory, cluster, id);
            await using var node = RaftNode.Start(new()
            {
                Id = id,
                InitialConfiguration = ClusterConfiguration.Of(1, 2, 3),
                Transport = transport,
                Storage = storage,
            }, new Bank());
            // end

            var balance = await node.ProposeAsync(new Deposit("ada", 100));
            if (Interlocked.Increment(ref answered) == peers.Count) all.SetResult();
            await all.Task.WaitAsync(TimeSpan.FromSeconds(60));             // the others still need a quorum
            return balance;
        }
    }
}

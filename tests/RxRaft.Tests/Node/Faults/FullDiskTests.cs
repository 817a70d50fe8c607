namespace RxRaft.Tests;

/// <summary>Whole nodes with full disks.</summary>
public sealed class FullDiskTests : IDisposable
{
    private readonly KeyValueCluster store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1) with
    {
        Storage  = StorageFaults.None with { CanFillUp = true },
        Protocol = ProtocolOptions.Paper with { Snapshots = new() { Entries = 8, TrailingEntries = 0 } },
    });

    public void Dispose() => store.Dispose();

    [Fact]
    public void Cluster_with_full_disks_serves_reads_and_recovers_by_itself()
    {
        var nodes = store.Cluster.Nodes;
        store.Cluster.Await(store.Put(store.Leader, "k", "old"));

        foreach (var node in nodes) store.Cluster.SetDiskSpace(node, DiskSpace.Exhausted);
        store.RunForMilliseconds(200);
        foreach (var node in nodes)
        {
            var failure = Assert.Throws<RaftRequestException>(() => store.Cluster.Await(store.Put(node, "k", "rejected")));
            Assert.Equal(RequestFailure.Rejected, failure.Failure);
            Assert.Equal(Some("old"), store.Cluster.Await(store.Get(node, "k")));
            Assert.True(store[node].State.HasAlarm(AlarmKind.SnapshotFailed));
        }

        foreach (var node in nodes) store.Cluster.SetDiskSpace(node, DiskSpace.Sufficient);
        store.RunForMilliseconds(1_200);
        store.Cluster.Await(store.Put(store.Leader, "k", "new"));
        Assert.All(nodes, node => Assert.Empty(store[node].State.Alarms));
    }

    [Fact]
    public void Follower_drops_a_snapshot_that_does_not_fit_and_installs_it_later()
    {
        var follower = toSeq(store.Cluster.Nodes).Filter(node => node != store.Leader).Head;
        store.Cluster.SetDiskSpace(follower, DiskSpace.Exhausted);

        for (var i = 0; i < 20; i++) store.Cluster.Await(store.Append(store.Leader, "k", "x"));
        store.RunForMilliseconds(200);
        Assert.True(store[follower].State.HasAlarm(AlarmKind.IncomingSnapshotDropped));

        store.Cluster.SetDiskSpace(follower, DiskSpace.Sufficient);
        store.WaitUntilCaughtUp();
        Assert.Empty(store[follower].State.Alarms);
    }
}

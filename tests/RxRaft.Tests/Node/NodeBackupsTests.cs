using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class NodeBackupsTests
{
    private static readonly ClusterConfiguration ThreeVoters = ClusterConfiguration.Of(1, 2, 3);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Node_without_a_quorum_gives_no_backup_by_default()
    {
        await using var node = StartAlone(CreateUsedStorage(), TimeSpan.FromMilliseconds(50));

        Assert.Contains(
            "no leader", (await Assert.ThrowsAsync<RaftRequestException>(() => node.CreateBackupAsync(OldCluster.Name))).Message);
    }

    [Fact]
    public async Task Stale_backup_has_the_snapshot_and_the_entries_that_look_uncommitted()
    {
        await using var node = StartAlone(CreateUsedStorage(), TimeSpan.FromMinutes(1));

        var bytes = await (await node.CreateBackupAsync(OldCluster.Name, allowStale: true)).ToBytes();

        var backup = BackupFile.Read(new MemoryStream(bytes), "b", _ => { });
        Assert.Equal((2UL, 6UL, true), (node.State.CommitIndex.Value, backup.Log.LastIndex.Value, backup.MayBeStale));
        Assert.Equal("state"u8.ToArray(), bytes[^37..^32]);
    }

    [Theory]
    [InlineData(2, false), InlineData(5, true), InlineData(7, false)]
    public async Task Backup_has_the_stored_digest_if_its_replay_reaches_that_entry(ulong index, bool hasDigest)
    {
        var term = StorageTestData.Entries(from: 3, count: 4).LastLog.Term;
        var digest = new StateDigest(new(term, new(index)), Seq1(new StateMachineDigest("orders", 1, 2, 3, 4)));
        await using var node = StartAlone(CreateUsedStorage(digest), TimeSpan.FromMinutes(1));

        var bytes = await (await node.CreateBackupAsync(OldCluster.Name, allowStale: true)).ToBytes();

        Assert.Equal(hasDigest ? digest : null, BackupFile.Read(new MemoryStream(bytes), "b", _ => { }).ReplayDigest);
    }

    [Fact]
    public async Task Digest_of_a_backup_covers_the_latest_command()
    {
        var cluster = ClusterConfiguration.Of(1);
        var (transport, storage) = (new InMemoryNetwork(cluster).Connect(new(1)), new InMemoryStorage());
        await using var node = RaftNode.Start(
            new() { Id = new(1), InitialConfiguration = cluster, Transport = transport, Storage = storage }, new Counter());
        await new PlainNode<int, int, int>(node).ProposeAsync(5);

        var bytes = await (await node.CreateBackupAsync(OldCluster.Name)).ToBytes();

        var backup = BackupFile.Read(new MemoryStream(bytes), "b", _ => { });
        Assert.Equal(backup.Log.LastIndex, backup.ReplayDigest?.LastApplied.Index);
    }

    [Fact]
    public async Task Blank_node_gives_no_backup()
    {
        await using var node = StartAlone(new InMemoryStorage(), TimeSpan.FromMinutes(1));

        await Assert.ThrowsAsync<RaftRequestException>(() => node.CreateBackupAsync(OldCluster.Name, allowStale: true));
    }

    private static InMemoryStorage CreateUsedStorage(StateDigest? digest = null)
    {
        // The node has no state machine, so it would stop applying in a cluster that has one.
        var configuration = ThreeVoters with { Metadata = OldCluster.Metadata with { FeatureLevel = 0 } };
        var snapshot = StorageTestData.SnapshotOf5Bytes with { Configuration = configuration };
        var storage = new InMemoryStorage();
        StorageTestData.Complete(storage.WriteSnapshotChunk(StorageTestData.Chunk(snapshot, 0, "state")));
        StorageTestData.Complete(storage.Persist(StorageTestData.CreateSnapshotChange(snapshot)));
        var metadata = OldCluster.Stored with { ReplayDigest = digest };
        StorageTestData.Complete(storage.Persist(StorageTestData.Entries(from: 3, count: 4) with { Metadata = metadata }));
        return storage;
    }

    private static RaftNode StartAlone(IStorage storage, TimeSpan requestTimeout) => RaftNode.Start(new()
    {
        Id = OldCluster.S1,
        InitialConfiguration = ThreeVoters,
        Transport = new InMemoryNetwork(ThreeVoters).Connect(OldCluster.S1),
        Storage = storage,
        Protocol = ProtocolOptions.Paper,
        RequestTimeout = requestTimeout,
    });
}

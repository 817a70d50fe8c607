using System.Buffers;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The storage of S1 in a used cluster: a snapshot at index 3, and the entries 2 to 12 with two configurations.</summary>
internal static class OldCluster
{
    public static readonly ClusterName Name = TemporaryDirectory.Cluster;
    public static readonly NodeId S1 = new(1);
    public static readonly Term Term = new(5);
    public static readonly ClusterMetadata Metadata = new(
        ClusterMetadata.MaxLibraryLevel, new(77), Timeouts.From(ProtocolOptions.Paper), NodeMap.Of((S1, new DiskId(11))),
        NodeSet.Of(new NodeId(9)));

    public static readonly NodeMetadata Stored = new(
        new(Metadata.Identity, new(11), 4, 1, Metadata.LibraryLevel, Metadata.Timeouts, Metadata.Timeouts), [], TimeSpan.Zero,
        ClusterConfiguration.Empty);

    /// <summary>The metadata after a peer has proved the storage to be an old copy.</summary>
    public static readonly NodeMetadata OldCopy =
        Stored with { Info = Stored.Info with { Disk = new(12) }, AbandonedDisk = Stored.Info.Disk };

    public static byte[] SnapshotBytes => "the state"u8.ToArray();

    public static SimulatedFileSystem Create(
        ClusterConfiguration? members = null, string? addressOfS2 = null, int commandBytes = 8, NodeMetadata? stored = null)
    {
        var first =
            ClusterConfiguration.Of(1, 2, 9) with { Metadata = Metadata with { Addresses = NodeMap.Of((new NodeId(9), "old:7000")) } };
        var latest = (members ?? ClusterConfiguration.Of(1, 2, 3)) with
        {
            Metadata = Metadata with { FeatureLevel = 2, Addresses = addressOfS2 is null ? [] : NodeMap.Of((new NodeId(2), addressOfS2)) },
        };
        var files  = new SimulatedFileSystem();
        var driver = new StorageEngineDriver(files);
        using var engine = driver.Engine;
        for (var i = 1UL; i <= 12; i++)
        {
            var entry = new LogEntry(At(i), i is 2 or 8 ? new Payload.Configure(i == 2 ? first : latest)
                : new Payload.Command(new(SessionId.None, i), 0, new byte[commandBytes]));
            driver.Execute(new Effect.Persist(Term, S1, None, default, new(i - 1), Seq1(entry), At(i)));
        }

        var snapshot = engine.SaveSnapshot(At(3), first, writer => writer.Write(SnapshotBytes));
        driver.Execute(new Effect.Persist(Term, S1, snapshot, At(1), new(12), [], At(12)) { Metadata = stored ?? Stored });
        Assert.Null(driver.Failure);
        return files;
    }

    public static TemporaryDirectory CopyToDisk(this SimulatedFileSystem files)
    {
        var directory = new TemporaryDirectory();
        Directory.CreateDirectory(directory.Path);
        foreach (var name in files.GetFileNames().Where(name => name != "lock"))
            File.WriteAllBytes(directory.GetFilePath(name), files[name]);
        return directory;
    }

    public static async Task<byte[]> ToBytes(this Backup backup)
    {
        using var stream = new MemoryStream();
        using (backup) await backup.WriteToAsync(stream);
        return stream.ToArray();
    }

    /// <summary>Checks that a node starts with all the data of the old cluster, and with nothing about its members.</summary>
    public static void AssertIsNewCluster(SimulatedFileSystem files, RaftLog old)
    {
        using var engine = new StorageEngineDriver(files).Engine;
        var (log, info) = (engine.RecoveredState.Log, engine.RecoveredState.Metadata!.Info);
        var metadata = Metadata with { Identity = info.Cluster, Disks = NodeMap.Of((S1, info.Disk)), Removed = [] };

        metadata = metadata with { RestoreTerm = log.Last.Term };
        Assert.NotEqual(Metadata.Identity, info.Cluster);
        Assert.True(engine.RecoveredState.CurrentTerm.Value > 1_000_000_000);
        Assert.Equal(SnapshotBytes, engine.ReadSnapshot(log.Snapshot, 0, SnapshotBytes.Length));
        Assert.Equal(Alone(featureLevel: 1), new Payload.Configure(log.Snapshot.Configuration));
        Assert.Equal(
            old.EntriesAfter(old.Base.Index).Select(entry =>
                entry.Payload is Payload.Configure(var members) ? entry with { Payload = Alone(members.Metadata.FeatureLevel) } : entry),
            log.EntriesBetween(log.Base.Index, old.LastIndex));
        Assert.Equal(old.LastIndex.Next, log.LastIndex);
        Assert.Equal(
            metadata with { FeatureLevel = 2, Pauses = ClusterPauses.Service, RestoreIndex = log.LastIndex }, log.Configuration.Metadata);

        Payload.Configure Alone(int featureLevel) =>
            new(ClusterConfiguration.Of(1) with { Metadata = metadata with { FeatureLevel = featureLevel } });
    }

    /// <summary>Returns the files after some power failures at this moment, and after a kill.</summary>
    public static SimulatedFileSystem[] Crash(SimulatedFileSystem files, Random random) =>
    [
        files.SimulateCrash(() => false), files.SimulateKill(),
        .. Enumerable.Range(0, 6).Select(_ => files.SimulateCrash(() => random.Next(2) == 0)),
    ];

    private static LogPosition At(ulong index) => new(new(4), new(index));
}

using System.Buffers;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>The checks of the files of a running node.</summary>
public sealed class DamageMonitorTests
{
    private const string SnapshotName = "snapshot-0000000000000001", FirstSegment = "log-0000000000000001";

    [Fact]
    public void Intact_files_are_never_reported()
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var driver = new StorageEngineDriver(new SimulatedFileSystem());
            using var engine = driver.Engine;
            foreach (var operation in StorageScenario.Generate(seed, operations: 80).Operations)
            {
                driver.Execute(operation);
                Assert.True(Check(engine) == DamagedFiles.Intact, $"seed {seed}: {Check(engine)}");
            }
        }
    }

    [Fact]
    public void Every_flipped_bit_in_the_frames_is_reported_with_its_file()
    {
        var files = OldCluster.Create(commandBytes: 500);
        using var engine = new StorageEngineDriver(files).Engine;
        var segments = files.GetFileNames().Where(name => name.StartsWith("log-", StringComparison.Ordinal)).ToList();
        Assert.True(segments.Count > 2);

        foreach (var name in segments)
        {
            var end = files[name].AsSpan().LastIndexOfAnyExcept((byte)0);
            for (var offset = SegmentHeader.SectorSize; offset <= end; offset += 37)
            {
                files.FlipBit(name, offset);
                Assert.StartsWith($"/disk/{name} is damaged", Check(engine).Log.Single());
                files.FlipBit(name, offset);
            }
        }

        Assert.Equal(DamagedFiles.Intact, Check(engine));
    }

    [Theory]
    [InlineData("identity")]
    [InlineData(FirstSegment)]
    public void Damaged_header_is_reported(string name)
    {
        var files = OldCluster.Create();
        using var engine = new StorageEngineDriver(files).Engine;

        files.FlipBit(name, offset: 17);

        Assert.Contains(name, Check(engine).Log.Single());
    }

    [Fact]
    public void Frames_that_have_become_blank_are_reported()
    {
        var files = OldCluster.Create();
        using var engine = new StorageEngineDriver(files).Engine;

        using (var file = files.Open(FirstSegment)) file.Write(new byte[file.Length - SegmentHeader.SectorSize], SegmentHeader.SectorSize);

        Assert.EndsWith("a frame that was written here is gone", Check(engine).Log.Single());
    }

    [Fact]
    public void Lack_of_file_handles_is_no_damage_but_a_failed_read_is()
    {
        var files = new SimulatedFileSystem();
        using var engine = new StorageEngineDriver(files).Engine;

        files.BeforeOpen = () => throw new IOException("Too many open files", hresult: 24);
        Assert.Equal(DamagedFiles.Intact, Check(engine));

        (files.BeforeOpen, files.BeforeRead) = (() => { }, _ => throw new IOException("Input/output error", hresult: 5));
        Assert.Equal("Input/output error", Check(engine).Log.Single());
    }

    [Fact]
    public void Damaged_snapshot_is_reported_and_kept_until_a_newer_one_is_durable()
    {
        var files = OldCluster.Create();
        var driver = new StorageEngineDriver(files);
        using var engine = driver.Engine;
        var log = driver.RecoveredState.Log;
        files.FlipBit(SnapshotName, offset: 0);
        Assert.Equal(log.Snapshot.LastIncluded, Check(engine).Snapshot.Single().LastIncluded);

        var newer = engine.SaveSnapshot(log.Last, log.Configuration, writer => writer.Write("new"u8));
        Assert.True(Check(engine).Snapshot.IsSome);

        driver.Execute(new Effect.Persist(OldCluster.Term, None, newer, log.Last, log.LastIndex, [], log.Last));
        Assert.Equal(DamagedFiles.Intact, engine.DamageMonitor.Reports.Value);
        Assert.DoesNotContain(SnapshotName, files.GetFileNames());
    }

    [Fact]
    public void Damage_that_a_read_finds_is_reported_and_leaves_the_storage_usable()
    {
        var files = OldCluster.Create();
        using var engine = new StorageEngineDriver(files).Engine;
        files.FlipBit(SnapshotName, offset: 0);

        Assert.Throws<StorageCorruptionException>(() => engine.ReadSnapshot(engine.RecoveredState.Log.Snapshot, 0, 1));

        Assert.True(engine.DamageMonitor.Reports.Value.Snapshot.IsSome);
        Assert.Null(engine.Failure);
    }

    [Fact]
    public void Storage_opens_with_a_damaged_snapshot_and_keeps_its_term_vote_and_entries()
    {
        var files = OldCluster.Create();
        var intact = StoppedStorage.Read(files).State;
        files.FlipBit(SnapshotName, offset: 0);

        using var engine = new StorageEngineDriver(files).Engine;

        Assert.True(engine.RecoveredState.IsSameAs(intact));
        Assert.True(engine.DamageMonitor.Reports.Value.Snapshot.IsSome);
        Assert.Throws<StorageCorruptionException>(() => engine.ReadSnapshot(intact.Log.Snapshot, 0, 1));
    }

    [Fact]
    public void Only_member_does_not_open_with_a_damaged_snapshot()
    {
        var files = OldCluster.Create(members: ClusterConfiguration.Of(1));
        files.FlipBit(SnapshotName, offset: 0);

        Assert.Throws<StorageCorruptionException>(() => new StorageEngineDriver(files));
    }

    [Fact]
    public async Task Files_on_disk_are_checked_in_the_background()
    {
        using var directory = OldCluster.Create().CopyToDisk();
        using var storage = directory.OpenStorage(TemporaryDirectory.SmallSegments with { CheckInterval = TimeSpan.FromMilliseconds(10) });

        await using (var file = new FileStream(directory.GetFilePath(SnapshotName), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.WriteByte(0);

        await storage.Damage.FirstAsync(damage => damage.Snapshot.IsSome).Timeout(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Damaged_log_is_a_lasting_alarm_under_steady_traffic()
    {
        using var directory = new TemporaryDirectory();
        using var storage = directory.OpenStorage(TemporaryDirectory.SmallSegments with { CheckInterval = TimeSpan.FromMilliseconds(10) });
        await using var traffic = new SteadyCommands(new InMemoryNetwork(ClusterConfiguration.Of(1)).Connect(OldCluster.S1), storage);
        await traffic.ExpectNoAlarm(AlarmKind.LogDamaged);

        using (var file = File.OpenHandle(directory.GetFilePath(FirstSegment), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            RandomAccess.Write(file, "damage"u8, SegmentHeader.SectorSize);

        await traffic.ExpectLastingAlarm(AlarmKind.LogDamaged);
    }

    private static DamagedFiles Check(StorageEngine engine)
    {
        engine.DamageMonitor.CheckFiles();
        return engine.DamageMonitor.Reports.Value;
    }
}

using System.Linq;
using System.Text;

namespace RxRaft.Tests;

/// <summary>The format of a directory follows the library level of its log, so that an older program never takes it for damaged.</summary>
public sealed class StorageVersionTests
{
    private const int Level = ClusterMetadata.MaxLibraryLevel;

    private readonly SimulatedFileSystem files = new();

    [Fact]
    public void Log_at_the_first_level_keeps_the_format_of_the_first_release()
    {
        Write(level: 1);

        Assert.Equal(6U, GetFormat(files));
        Assert.DoesNotContain("release", files.GetFileNames());
    }

    [Fact]
    public void Higher_level_raises_the_format_and_names_its_release()
    {
        Write(level: 2);

        Assert.Equal((7U, "0.2.0\n"), (GetFormat(files), Encoding.ASCII.GetString(files["release"])));
    }

    [Fact]
    public void No_crash_leaves_a_higher_level_in_the_old_format()
    {
        var (random, levels) = (new Random(1), new System.Collections.Generic.HashSet<int>());
        Write(Level, prepare: () => files.BeforeChange = _ => Check());
        Check();

        Assert.Equal([0, Level], levels.Order());

        void Check()
        {
            foreach (var crashed in OldCluster.Crash(files, random))
            {
                using var engine = new StorageEngineDriver(crashed).Engine;
                var level = engine.RecoveredState.Log.Configuration.Metadata.LibraryLevel;
                Assert.True(level <= ReadIdentity(crashed).LibraryLevel, $"level {level} in format {GetFormat(crashed)}");
                levels.Add(level);
            }
        }
    }

    [Fact]
    public void Level_rises_on_a_full_disk()
    {
        Write(Level, prepare: () => files.Capacity -= files.GetFreeBytes());

        Assert.Equal(Level, ReadIdentity(files).LibraryLevel);
    }

    [Fact]
    public void Directory_of_a_newer_release_is_refused_with_both_releases_and_unchanged()
    {
        Write(Level);
        Write(Level + 1, index: 2);
        using (var release = files.Open("release")) release.Write("9.1.0"u8, 0);
        var changes = files.ChangeCount;

        var failure = Assert.Throws<StorageUnusableException>(() => new StorageEngineDriver(files));

        Assert.StartsWith(
            $"/disk needs RxRaft 9.1.0 or later: it has format 8, but this program has RxRaft {LibraryRelease.Own}, which reads up to",
            failure.Message);
        Assert.Equal(failure.Message, Assert.Throws<StorageUnusableException>(() => StoppedStorage.Inspect(files)).Message);
        Assert.Equal(changes, files.ChangeCount);
    }

    [Theory]
    [InlineData(1, 6U)]
    [InlineData(2, 7U)]
    public void Restored_directory_has_the_format_of_its_level(int level, uint format)
    {
        var log = RaftLog.FromSnapshot(Snapshot.CreateInitial(Configure(level)));
        var state = NewCluster.Create(log, OldCluster.Term, OldCluster.S1, DateTimeOffset.UnixEpoch);

        new BackupRestorer(files, OldCluster.Name, OldCluster.S1, segmentBytes: 1 << 16).Restore(state, [], () => { });

        Assert.Equal(format, GetFormat(files));
    }

    [Fact]
    public void Restore_keeps_the_level_at_which_each_entry_was_applied()
    {
        var raise = new LogEntry(new(OldCluster.Term, new(1)), new Payload.Configure(Configure(level: 2)));
        var old = RaftLog.FromSnapshot(Snapshot.CreateInitial(Configure(level: 1))).Append(Seq1(raise));

        var log = NewCluster.Create(old, OldCluster.Term, OldCluster.S1, DateTimeOffset.UnixEpoch).Log;

        Assert.Equal((1, 2), (log.Snapshot.Configuration.Metadata.LibraryLevel, log.Configuration.Metadata.LibraryLevel));
    }

    private static ClusterConfiguration Configure(int level) =>
        ClusterConfiguration.Of(1) with { Metadata = OldCluster.Metadata with { LibraryLevel = level } };

    private static StorageIdentity ReadIdentity(SimulatedFileSystem directory) => StorageIdentity.Read(directory["identity"], "identity");

    private static uint GetFormat(SimulatedFileSystem directory) => ReadIdentity(directory).Format;

    private void Write(int level, ulong index = 1, Action? prepare = null)
    {
        var driver = new StorageEngineDriver(files);
        using var engine = driver.Engine;
        var entry = new LogEntry(new(OldCluster.Term, new(index)), new Payload.Configure(Configure(level)));
        prepare?.Invoke();
        driver.Execute(new Effect.Persist(OldCluster.Term, None, None, default, entry.Index.Previous, Seq1(entry), entry.Position));
        Assert.Null(driver.Failure);
    }
}

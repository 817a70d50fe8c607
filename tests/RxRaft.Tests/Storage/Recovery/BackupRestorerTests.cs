using System.Collections.Generic;
using System.IO;

namespace RxRaft.Tests;

public sealed class BackupRestorerTests
{
    private static readonly RaftLog Whole = StoppedStorage.Read(OldCluster.Create(commandBytes: 900)).Log;
    private static readonly RaftLog Log = Whole.WithSnapshot(Whole.Snapshot, Whole.Snapshot.LastIncluded);

    [Fact]
    public void Restore_is_durable_and_keeps_nothing_about_the_old_members()
    {
        var files = new SimulatedFileSystem { ["lost+found"] = [] };

        Restore(files);

        OldCluster.AssertIsNewCluster(files.SimulateCrash(() => false), Log);
    }

    [Fact]
    public void Crashed_restore_starts_no_node_and_can_be_repeated()
    {
        var (files, crashes, random) = (new SimulatedFileSystem(), new List<SimulatedFileSystem>(), new Random(1));
        files.BeforeChange = _ => crashes.AddRange(OldCluster.Crash(files, random));
        Restore(files);

        foreach (var crashed in crashes)
        {
            var names = crashed.GetFileNames().Filter(name => name != "lock");
            if (!names.IsEmpty && !names.Contains("identity"))
                Assert.Contains(
                    "unfinished restore", Assert.Throws<StorageUnusableException>(() => new StorageEngineDriver(crashed)).Message);
            if (!names.Contains("identity")) Restore(crashed);
            OldCluster.AssertIsNewCluster(crashed, Log);
        }
    }

    [Theory]
    [InlineData(10)]
    [InlineData(2_000)]
    [InlineData(9_000)]
    public void Restore_onto_a_full_disk_leaves_no_data(long capacity)
    {
        var files = new SimulatedFileSystem { Capacity = capacity };

        Assert.ThrowsAny<IOException>(() => Restore(files));
        Assert.Equal("lock", Assert.Single(files.GetFileNames()));
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("log-0000000000000001")]
    [InlineData("notes.txt")]
    public void Restore_changes_nothing_in_a_directory_with_files(string name)
    {
        var files = new SimulatedFileSystem { [name] = [1] };

        Assert.Throws<StorageUnusableException>(() => Restore(files));
        Assert.Equal(name, Assert.Single(files.GetFileNames()));
    }

    [Theory]
    [InlineData(5, 1_800_000_000_000)]
    [InlineData(5, 60_000)]                                 // the clock was never set
    [InlineData(9_000_000_000_000, 1_800_000_000_000)]      // the clock of an earlier restore was in the future
    public void Each_restore_starts_far_above_the_terms_before_it(ulong oldTerm, long unixMilliseconds)
    {
        var now   = DateTimeOffset.FromUnixTimeMilliseconds(unixMilliseconds);
        var first = NewCluster.GetFirstTerm(new(oldTerm), now).Value;

        Assert.True(first > oldTerm + 1_000_000_000);
        Assert.Equal(first + 60_000, NewCluster.GetFirstTerm(new(oldTerm), now.AddMinutes(1)).Value);
    }

    [Fact]
    public void Clock_that_is_a_little_behind_keeps_the_terms_near_the_wall_clock()
    {
        var old = new Term(1_800_000_000_000);
        var now = DateTimeOffset.FromUnixTimeMilliseconds((long)old.Value).AddHours(-1);

        var first = NewCluster.GetFirstTerm(old, now).Value;

        Assert.InRange(first - old.Value, 100_000ul, 600_000ul);
        Assert.Equal(first + 60, NewCluster.GetFirstTerm(old, now.AddMinutes(1)).Value);
    }

    private static void Restore(SimulatedFileSystem files) =>
        new BackupRestorer(files, OldCluster.Name, OldCluster.S1, FileStorageOptions.MinSegmentBytes)
            .Restore(NewCluster.Create(Log, OldCluster.Term, OldCluster.S1, DateTimeOffset.UtcNow), [OldCluster.SnapshotBytes], () => { });
}

using System.Collections.Generic;
using System.IO;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>Another program has files of the storage open, under the rules of Windows.</summary>
public sealed class FileSharingTests
{
    private static readonly string FirstSnapshot = StorageFileNames.ForSnapshot(1);

    private readonly SimulatedFileSystem files = new() { CanSyncDirectory = false };

    [Fact]
    public void Obsolete_files_in_use_delay_nothing_and_are_reported_once_and_deleted_later()
    {
        var scenario = StorageScenario.Generate(seed: 51, operations: 60);
        var driver = new StorageEngineDriver(files);
        List<string> problems = [];
        driver.Engine.OnProblem = problems.Add;
        files.BeforeChange = call =>
        {
            if (call.Split(' ') is ["delete", var name]) files.Sharing.Hold(name);
        };

        foreach (var operation in scenario.Operations) driver.Execute(operation);
        driver.Engine.PollDiskSpace();
        driver.Engine.PollDiskSpace();

        Assert.Null(driver.Engine.Failure);
        Assert.Equal(TimeSpan.Zero, files.Sharing.Waited);
        Assert.True(scenario.States[^1].IsSameAs(new StorageEngineDriver(files.SimulateKill()).RecoveredState));
        Assert.Contains(problems, problem => problem.StartsWith("/disk/log-", StringComparison.Ordinal));
        Assert.Contains(problems, problem => problem.StartsWith("/disk/snapshot-", StringComparison.Ordinal));

        var countBefore = files.GetFileNames().Count;
        files.BeforeChange = _ => { };
        files.Sharing.ReleaseAll();
        driver.Engine.PollDiskSpace();

        Assert.Equal(countBefore - problems.Count, files.GetFileNames().Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData(StorageFileNames.UnfinishedSuffix)]
    public void Number_of_a_snapshot_that_the_start_could_not_delete_is_not_used_again(string suffix)
    {
        new StorageEngineDriver(files).Engine.Dispose();
        files[FirstSnapshot + suffix] = [1];
        files.Sharing.Hold(FirstSnapshot + suffix);
        using var engine = new StorageEngineDriver(files).Engine;
        files.Sharing.ReleaseAll();

        var snapshot = Save(engine);
        engine.PollDiskSpace();

        Assert.Equal([7], engine.ReadSnapshot(snapshot, 0, 1));
        Assert.DoesNotContain(FirstSnapshot + suffix, files.GetFileNames());
    }

    [Fact]
    public void Start_fails_after_ten_seconds_if_the_unused_segment_cannot_be_deleted()
    {
        new StorageEngineDriver(files).Engine.Dispose();
        files.Sharing.Hold(StorageFileNames.ForSegment(2));

        Assert.Throws<StorageFailureException>(() => new StorageEngineDriver(files));
        Assert.Equal(TimeSpan.FromSeconds(10), files.Sharing.Waited);
    }

    [Fact]
    public void Own_snapshot_that_cannot_be_renamed_is_dropped_and_the_next_one_succeeds()
    {
        using var engine = new StorageEngineDriver(files).Engine;
        files.Sharing.Hold(FirstSnapshot + StorageFileNames.UnfinishedSuffix);

        Assert.Throws<IOException>(() => Save(engine));
        Assert.Equal(1, Save(engine).Size);
    }

    [Fact]
    public void Next_segment_that_was_in_use_is_prepared_again_when_it_is_needed()
    {
        files.Sharing.Hold(StorageFileNames.ForSegment(2) + StorageFileNames.UnfinishedSuffix);
        var driver = new StorageEngineDriver(files);
        Assert.Equal(TimeSpan.FromSeconds(10), files.Sharing.Waited);
        files.Sharing.ReleaseAll();

        foreach (var operation in StorageScenario.Generate(seed: 51, operations: 60).Operations) driver.Execute(operation);

        Assert.Null(driver.Engine.Failure);
    }

    [Fact]
    public void File_that_another_program_does_not_share_is_not_damaged()
    {
        using var engine = new StorageEngineDriver(files).Engine;
        files.Sharing.Hold(StorageFileNames.Identity, FileShare.None);

        engine.DamageMonitor.CheckFiles();

        Assert.Equal(DamagedFiles.Intact, engine.DamageMonitor.Reports.Value);
    }

    [Fact]
    public void File_that_another_program_holds_does_not_count_as_deleted()
    {
        using var engine = new StorageEngineDriver(files).Engine;
        files.Sharing.Hold(StorageFileNames.Identity, FileShare.None);

        engine.PollDiskSpace();

        Assert.Equal(DiskSpace.Sufficient, engine.SpaceMonitor.Reports.Value);      // would throw the failure
    }

    [Fact]
    public void Reader_of_a_real_snapshot_file_does_not_fail_the_storage()
    {
        using var directory = new TemporaryDirectory();
        using var engine = StorageEngine.Open(
            RealFileSystem.OpenOrCreate(directory.Path), StorageEngineDriver.Cluster, StorageEngineDriver.Self,
            TemporaryDirectory.SmallSegments, work => work(), SegmentHeader.NewSalt);
        var path = directory.GetFilePath(FirstSnapshot);
        Save(engine);

        using (File.OpenRead(path)) Save(engine);
        Assert.Equal(OperatingSystem.IsWindows(), File.Exists(path));
        engine.PollDiskSpace();

        Assert.Null(engine.Failure);
        Assert.False(File.Exists(path));
    }

    private static Snapshot Save(StorageEngine engine) => engine.SaveSnapshot(LogPosition.Zero, ClusterConfiguration.Empty, writer =>
    {
        writer.GetSpan(1)[0] = 7;
        writer.Advance(1);
    });
}

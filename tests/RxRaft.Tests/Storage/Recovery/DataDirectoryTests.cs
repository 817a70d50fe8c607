using System.IO;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class DataDirectoryTests
{
    private const string Segment = "log-0000000000000001", SnapshotName = "snapshot-0000000000000001";

    [Fact]
    public void Report_describes_the_directory_and_survives_JSON()
    {
        using var directory = OldCluster.Create(addressOfS2: "kv-1:7000").CopyToDisk();

        var report = JsonSerializer.Deserialize<DataDirectoryReport>(
            JsonSerializer.Serialize(DataDirectory.Inspect(directory.Path).Report))!;

        Assert.True(report is { Cluster: "orders", Node: 1, ClusterIdentity: "000000000000004d", Term: 5, VotedFor: 1, IsIntact: true });
        Assert.True(report is { FirstIndex: 2, FirstTerm: 4, LastIndex: 12, SnapshotIndex: 3, SnapshotBytes: 9, FileBytes: 8_201 });
        Assert.Equal([new(1, true, null), new(2, true, "kv-1:7000"), new(3, true, null)], report.Members);
    }

    [Fact]
    public void Inspection_neither_repairs_a_torn_tail_nor_creates_a_file()
    {
        var files = OldCluster.Create();
        files[Segment][^1] = 1;
        using var directory = files.CopyToDisk();

        Assert.True(DataDirectory.Inspect(directory.Path).Report is { IsIntact: true, TornTail: not null });
        Assert.Equal(files[Segment], File.ReadAllBytes(directory.GetFilePath(Segment)));
        Assert.False(File.Exists(directory.GetFilePath("lock")));
    }

    [Theory]
    [InlineData("identity", 20, 0, 0)]
    [InlineData(Segment, 610, 608, 1)]
    [InlineData(SnapshotName, 3, 0, 12)]
    public void Damage_is_reported_with_the_entries_before_it(string name, int damagedByte, long offset, ulong lastIndex)
    {
        var files = OldCluster.Create();
        files[name][damagedByte] ^= 1;

        var (report, log) = StoppedStorage.Inspect(files);

        Assert.Equal(($"/disk/{name}", offset, lastIndex), (report.Damage!.File, report.Damage.Offset, log.LastIndex.Value));
    }

    [Fact]
    public void Missing_empty_and_foreign_directories_get_different_errors()
    {
        using var directory = new TemporaryDirectory();
        Assert.Contains("does not exist", Refuse(directory));

        Directory.CreateDirectory(directory.GetFilePath("lost+found"));
        Assert.Contains("is empty", Refuse(directory));

        File.WriteAllText(directory.GetFilePath("notes"), "");
        Assert.Contains("is not a data directory", Refuse(directory));
    }

    [Fact]
    public void Directory_in_use_is_refused()
    {
        using var directory = new TemporaryDirectory();
        using var storage = directory.OpenStorage();

        Assert.Contains("is in use", Refuse(directory));
    }

    [Fact]
    public void Blank_directory_gives_no_backup()
    {
        using var directory = new TemporaryDirectory();
        directory.OpenStorage().Dispose();

        Assert.Contains("S1 is blank", Assert.Throws<StorageUnusableException>(() => DataDirectory.CreateBackup(directory.Path)).Message);
    }

    [Fact]
    public async Task Damaged_backup_or_cancelled_check_creates_no_directory()
    {
        using var source = OldCluster.Create().CopyToDisk();
        var (backup, target) = (source.GetFilePath("b"), source.GetFilePath("target"));
        await File.WriteAllBytesAsync(backup, await DataDirectory.CreateBackup(source.Path).ToBytes());
        await Assert.ThrowsAsync<OperationCanceledException>(
            () => DataDirectory.RestoreAsync(backup, target, new(1), new(), null, new CancellationToken(true)));

        await File.AppendAllTextAsync(backup, "x");
        await Assert.ThrowsAsync<InvalidBackupException>(() => DataDirectory.RestoreAsync(backup, target, new(1), new()));
        Assert.False(Directory.Exists(target));
    }

    [Fact]
    public async Task Recovered_files_have_the_owner_of_the_storage()
    {
        using var directory = OldCluster.Create().CopyToDisk();
        var identity = directory.GetFilePath("identity");
        if (OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess)
        {
            using (var file = File.OpenHandle(identity)) Libc.TrySetOwner(file, (1234, 567));
            Assert.Equal((1234U, 567U), Libc.FindOwner(identity));
        }

        await DataDirectory.RecoverAsync(directory.Path, new() { Lost = [2, 3] });

        Assert.Equal(Libc.FindOwner(identity), Libc.FindOwner(directory.GetFilePath("lock")));
        Assert.Equal(Libc.FindOwner(identity), Libc.FindOwner(directory.GetFilePath("log-0000000000000002")));
    }

    [Fact]
    public void Proved_old_copy_opens_only_with_the_option()
    {
        using var directory = OldCluster.Create(stored: OldCluster.OldCopy).CopyToDisk();

        Assert.Contains("is an old copy", Assert.Throws<StorageUnusableException>(() => directory.OpenStorage()).Message);
        directory.OpenStorage(TemporaryDirectory.SmallSegments with { AllowOldCopy = true }).Dispose();
    }

    [Fact]
    public void Old_copy_that_was_added_again_opens()
    {
        using var directory = OldCluster.Create(stored: OldCluster.Stored with { AbandonedDisk = new DiskId(10) }).CopyToDisk();

        directory.OpenStorage().Dispose();
    }

    [Fact]
    public void Old_files_that_were_copied_over_a_longer_log_do_not_open()
    {
        var files  = new SimulatedFileSystem();
        var driver = new StorageEngineDriver(files);
        driver.Execute(StorageTestData.Vote(1));
        var old = files.SimulateKill();
        for (var term = 2UL; term < 150; term++) driver.Execute(StorageTestData.Vote(term));
        driver.Engine.Dispose();

        foreach (var name in old.GetFileNames()) files[name] = old[name];

        Assert.Throws<StorageCorruptionException>(() => new StorageEngineDriver(files));
    }

    private static string Refuse(TemporaryDirectory directory) =>
        Assert.Throws<StorageUnusableException>(() => DataDirectory.Inspect(directory.Path)).Message;
}

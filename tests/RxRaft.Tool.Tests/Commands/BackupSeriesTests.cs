namespace RxRaft.Tool;

/// <summary><c>backup --keep</c> deletes only backups whose history the new one continues.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class BackupSeriesTests : IAsyncLifetime
{
    private readonly Replicas replicas = new(count: 1);

    private string Folder => replicas.GetPath("backups");

    private string OldBackup => Path.Combine(Folder, "2020-01-01T030000Z.backup");

    public async ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(Folder);
        await replicas.StartAll();
        await replicas.Stop(S1);
        replicas.CopyDirectory(S1, "behind");
        await replicas.StartAll();
        await replicas.SetFlag(S1, "a");
        (await replicas.RunAt(S1, "backup", OldBackup)).Succeeds();
    }

    [Fact]
    public async Task Older_backup_of_the_same_cluster_is_deleted()
    {
        (await replicas.RunAt(S1, "backup", Folder, "--keep", "1")).Succeeds();

        Assert.NotEqual(OldBackup, Assert.Single(Directory.GetFiles(Folder)));
    }

    [Fact]
    public async Task Backups_of_a_lost_cluster_stay()
    {
        await replicas.Wipe(S1);
        await replicas.StartAll();
        for (var flag = 0; flag < 20; flag++) await replicas.SetFlag(S1, $"{flag}");        // so that the new log is the longer one

        (await replicas.RunAt(S1, "backup", Folder, "--keep", "1")).Succeeds();

        Assert.True(File.Exists(OldBackup));
    }

    [Fact]
    public async Task Backup_that_is_ahead_of_the_new_one_stays()
    {
        (await ToolRun.Run("backup", Folder, "--keep", "1", "--data", replicas.GetPath("behind"))).Succeeds();

        Assert.True(File.Exists(OldBackup));
    }

    [Fact]
    public async Task Damaged_backup_stays_and_does_not_take_the_place_of_a_good_one()
    {
        await File.WriteAllTextAsync(Path.Combine(Folder, "2020-01-02T030000Z.backup"), "");

        (await replicas.RunAt(S1, "backup", Folder, "--keep", "2")).Succeeds();

        Assert.Equal(3, Directory.GetFiles(Folder).Length);
    }

    public ValueTask DisposeAsync() => replicas.DisposeAsync();
}

using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Guarantees that depend on calls of the operating system.</summary>
public sealed class RealFileSystemTests
{
    [Theory]
    [InlineData(1, true)]           // ERROR_INVALID_FUNCTION
    [InlineData(50, true)]          // ERROR_NOT_SUPPORTED
    [InlineData(112, false)]        // ERROR_DISK_FULL
    [InlineData(1117, false)]       // ERROR_IO_DEVICE
    public void Windows_continues_without_a_directory_sync_only_if_there_is_none(int error, bool isIgnored) =>
        Assert.Equal(isIgnored, DirectorySync.IsUnsupportedOnWindows(new IOException("", unchecked((int)0x80070000) | error)));

    /// <summary>A test cannot cut the power, but it can delete the directory, so that the call for the fsync fails.</summary>
    [Fact]
    public void Directory_sync_calls_the_operating_system_and_reports_its_error()
    {
        using var temporary = new TemporaryDirectory();
        var files = RealFileSystem.OpenOrCreate(temporary.Path);
        files.SyncDirectory();

        Directory.Delete(files.Directory);

        Assert.Contains(files.Directory, Assert.Throws<IOException>(files.SyncDirectory).Message, StringComparison.Ordinal);
    }

    /// <summary>The method of .NET ignores this error. Then a change that is not durable would be acknowledged.</summary>
    [Fact]
    public void Failed_fsync_of_a_file_is_reported()
    {
        if (OperatingSystem.IsWindows()) return;

        using var temporary = new TemporaryDirectory();
        var files = RealFileSystem.OpenOrCreate(temporary.Path);
        File.CreateSymbolicLink(files.GetPath("log"), "/dev/null");                  // accepts writes, but no fsync
        using var file = files.Open("log");
        file.Write([1, 2, 3], 0);

        var failure = Assert.Throws<IOException>(file.Sync);

        Assert.StartsWith($"fsync of {files.GetPath("log")} failed: ", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>A new child process has copies of all open files of its parent until it runs its program.</summary>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Released_lock_is_free_at_once_even_while_child_processes_start()
    {
        if (OperatingSystem.IsWindows()) return;

        using var temporary = new TemporaryDirectory();
        var files    = RealFileSystem.OpenOrCreate(temporary.Path);
        var starting = Task.Run(async () =>
        {
            for (var i = 0; i < 500; i++) await Programs.Create("true").RunAsync();
        });

        await LongRunningTask.Run(() =>
        {
            while (!starting.IsCompleted)
            {
                var directoryLock = files.TryLock("lock");
                Assert.NotNull(directoryLock);
                directoryLock.Dispose();
            }
        });
        await starting;
    }
}

using System.Linq;
using System.Runtime.Versioning;

namespace RxRaft.Tool;

/// <summary>The modes of the files that a node and the tool write. Windows has no modes.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class FileModeTests
{
    private const UnixFileMode OwnFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnDirectory = OwnFile | UnixFileMode.UserExecute;
    private const UnixFileMode SharedDirectory = OwnDirectory | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task New_files_and_directories_are_for_their_owner_and_existing_directories_keep_their_mode(bool exist)
    {
        if (OperatingSystem.IsWindows()) return;

        await using var replicas = new Replicas(count: 1);
        string[] folders = [.. new[] { "data", "journal", "backups", "restored", "tls" }.Select(replicas.GetPath)];
        var (data, journal, backups, restored, tls) = (folders[0], folders[1], folders[2], folders[3], folders[4]);
        foreach (var folder in exist ? folders : []) File.SetUnixFileMode(Directory.CreateDirectory(folder).FullName, SharedDirectory);

        await replicas.StartAll($"DataDirectory={data}", $"Journal:Directory={journal}");
        await replicas.SetFlag(S1, "a");
        (await replicas.RunAt(S1, "snapshot")).Succeeds();
        (await replicas.RunAt(S1, "backup", backups, "--keep", "2")).Succeeds();
        await replicas.Stop(S1);
        (await ToolRun.Run("restore", Directory.GetFiles(backups).Single(), "--data", restored, "--node", "1")).Succeeds();
        (await ToolRun.Run("certs", "--cluster", "flags", "--node-ids", "1", "--out", tls)).Succeeds();

        foreach (var folder in folders) AssertModes(folder, exist ? SharedDirectory : OwnDirectory);
    }

    [UnsupportedOSPlatform("windows")]
    private static void AssertModes(string folder, UnixFileMode expected)
    {
        Assert.Equal((folder, expected), (folder, File.GetUnixFileMode(folder)));
        Assert.NotEmpty(Directory.GetFiles(folder));
        foreach (var file in Directory.GetFiles(folder)) Assert.Equal((file, OwnFile), (file, File.GetUnixFileMode(file)));
    }
}

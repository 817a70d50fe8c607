using System.Globalization;

namespace RxRaft.Tool;

/// <summary>The backups in a directory that are named by their date in UTC. Other files there are left alone.</summary>
internal sealed class BackupSeries(string directory, ulong count)
{
    private const string Format = "yyyy-MM-dd'T'HHmmss'Z.backup'";

    /// <summary>Returns their paths, newest first.</summary>
    public static IEnumerable<string> List(string? directory) => (Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        .Where(path => DateTime.TryParseExact(Path.GetFileName(path), Format, CultureInfo.InvariantCulture, DateTimeStyles.None, out _))
        .OrderDescending(StringComparer.Ordinal);

    public string CreatePath(DateTime now) => count > 0
        ? Path.Combine(Directory.CreateDirectory(directory).FullName, now.ToString(Format, CultureInfo.InvariantCulture))
        : throw new ToolException(ExitCode.Usage, "--keep is 0: keep at least one backup");

    /// <param name="latest">Stays in any case, also if the clock has gone back.</param>
    public void DeleteOld(string latest)
    {
        var others = List(directory).Where(path => Path.GetFileName(path) != Path.GetFileName(latest));
        foreach (var path in others.Skip(int.CreateSaturating(count - 1))) File.Delete(path);
    }
}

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
        ? Path.Combine(OwnerOnly.CreateDirectory(directory).FullName, now.ToString(Format, CultureInfo.InvariantCulture))
        : throw new ToolException(ExitCode.Usage, "--keep is 0: keep at least one backup");

    /// <summary>Deletes the oldest of the backups whose history the latest one continues. All others stay, and do not count.</summary>
    /// <param name="latestPath">Stays in any case, also if the clock has gone back.</param>
    public void DeleteOld(string latestPath, BackupInfo latest, CancellationToken cancellationToken)
    {
        var earlier = List(directory)
            .Where(path => Path.GetFileName(path) != Path.GetFileName(latestPath))
            .Where(path => TryVerify(path, cancellationToken) is { } other && IsContinuedBy(other, latest));
        foreach (var path in earlier.Skip(int.CreateSaturating(count - 1))) File.Delete(path);
    }

    /// <remarks>
    /// A re-created or restored cluster has another identity, and may lack the data of the old one. A stale backup has the same identity,
    /// but may come from a node that is behind.
    /// </remarks>
    private static bool IsContinuedBy(BackupInfo backup, BackupInfo latest) =>
        (backup.Cluster, backup.ClusterIdentity) == (latest.Cluster, latest.ClusterIdentity)
        && backup.LastTerm <= latest.LastTerm && backup.LastIndex <= latest.LastIndex;

    /// <returns>Null if the file is damaged, unreadable or of a newer release, so that its history is unknown.</returns>
    private static BackupInfo? TryVerify(string path, CancellationToken cancellationToken)
    {
        try
        {
            return BackupFile.Verify(path, cancellationToken: cancellationToken);
        }
        catch (Exception failure) when (failure is InvalidBackupException or IOException)
        {
            return null;
        }
    }
}

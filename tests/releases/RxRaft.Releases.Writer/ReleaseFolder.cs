namespace RxRaft.Releases.Writer;

/// <summary>The layout of the stored data of one release.</summary>
public sealed class ReleaseFolder(string path)
{
    /// <summary>A cluster at feature level 1 whose log has its whole history. A rise of the level would take a snapshot.</summary>
    public const string WithoutSnapshot = "without-snapshot";

    /// <summary>A cluster that has risen to feature level 2, and has a learner. The backup and the journal come from it.</summary>
    public const string WithSnapshot = "with-snapshot";

    public string Backup => Path.Combine(path, "shop.backup");

    public string Journal => Path.Combine(path, "journal");

    public string Recordings => Path.Combine(path, "recordings");

    public string GetDataDirectory(string cluster) => Path.Combine(path, cluster);

    /// <summary>Returns the file with the <see cref="StoredValues"/> that the release has read before its node stopped.</summary>
    public string GetValuesFile(string cluster) => Path.Combine(path, $"{cluster}.json");
}

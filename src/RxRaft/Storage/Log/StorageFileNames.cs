using System.Globalization;

namespace RxRaft.Storage;

/// <summary>The names of the files in a storage directory.</summary>
internal static class StorageFileNames
{
    public const string Lock = "lock", Identity = "identity", Restoring = "restoring", Release = "release", UnfinishedSuffix = ".tmp";

    public const string Digests = "digests";

    private const string SegmentPrefix = "log-", SnapshotPrefix = "snapshot-";

    public static string ForSegment(ulong number) => FormatName(SegmentPrefix, number);

    public static string ForSnapshot(ulong number) => FormatName(SnapshotPrefix, number);

    /// <summary>Returns the number of a segment file; none for other files.</summary>
    public static Option<ulong> ParseSegmentNumber(string name) => ParseNumber(SegmentPrefix, name);

    /// <summary>Returns the number of a snapshot file; none for other files.</summary>
    public static Option<ulong> ParseSnapshotNumber(string name) => ParseNumber(SnapshotPrefix, name);

    /// <summary>Returns the number of a snapshot file, finished or not; none for other files.</summary>
    public static Option<ulong> ParseAnySnapshotNumber(string name) =>
        ParseSnapshotNumber(IsUnfinished(name) ? name[..^UnfinishedSuffix.Length] : name);

    /// <summary>Returns whether a file was not finished, so that it never got its final name.</summary>
    public static bool IsUnfinished(string name) =>
        name.EndsWith(UnfinishedSuffix, StringComparison.Ordinal) && name[..^UnfinishedSuffix.Length] is var finalName
        && (finalName == Identity || ParseSegmentNumber(finalName).IsSome || ParseSnapshotNumber(finalName).IsSome);

    /// <summary>Returns whether a directory with this name in it still counts as empty.</summary>
    /// <remarks>Our own three files hold no data. File systems and storage servers put the others at the root of a volume.</remarks>
    public static bool IsIgnored(string name) =>
        name is Lock or Release or Digests
            or "lost+found" or ".DS_Store" or ".snapshot" or ".zfs" or "System Volume Information" or "$RECYCLE.BIN";

    /// <summary>Returns whether a file is a segment, a snapshot or unfinished.</summary>
    public static bool IsData(string name) => ParseSegmentNumber(name).IsSome || ParseSnapshotNumber(name).IsSome || IsUnfinished(name);

    private static string FormatName(string prefix, ulong number) =>
        prefix + number.ToString("x16", CultureInfo.InvariantCulture);

    private static Option<ulong> ParseNumber(string prefix, string name) =>
        name.StartsWith(prefix, StringComparison.Ordinal)
        && ulong.TryParse(
            name.AsSpan(prefix.Length), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
        && FormatName(prefix, number) == name
            ? number
            : None;
}

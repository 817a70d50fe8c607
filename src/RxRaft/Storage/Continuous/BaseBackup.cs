using System.Globalization;

namespace RxRaft.Storage;

/// <summary>A backup file in a <see cref="BackupChain"/>, as its name describes it.</summary>
/// <param name="CreatedAt">Without the fraction of its second.</param>
internal sealed record BaseBackup(string Path, DateTimeOffset CreatedAt, LogIndex LastIndex)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HHmmss'Z'", Extension = ".backup";

    public static string GetName(BackupInfo info) =>
        info.CreatedAt.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)
        + TextFormat.Invariant($"-{info.LastIndex}{Extension}");

    /// <returns>Null for any other file.</returns>
    public static BaseBackup? Parse(string path)
    {
        var name = System.IO.Path.GetFileNameWithoutExtension(path.AsSpan());
        var dash = name.LastIndexOf('-');
        return dash > 0 && path.EndsWith(Extension, StringComparison.Ordinal)
            && DateTimeOffset.TryParseExact(
                name[..dash], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            && ulong.TryParse(name[(dash + 1)..], NumberStyles.None, provider: null, out var index)
                ? new(path, time, new(index))
                : null;
    }

    /// <summary>Whether the name says that all its entries are at or before a point.</summary>
    public bool EndsBefore(BackupPoint point) => point switch
    {
        BackupPoint.Latest => true,
        BackupPoint.AtIndex(var index) => LastIndex <= index,
        BackupPoint.AtTime(var time) => CreatedAt <= time,
    };
}

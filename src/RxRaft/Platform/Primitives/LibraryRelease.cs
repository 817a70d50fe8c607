namespace RxRaft;

/// <summary>Tells operators that data or a peer is of another release of RxRaft than this program.</summary>
internal static class LibraryRelease
{
    /// <summary>The release of this program, such as "0.2.0".</summary>
    public static string Own { get; } = LibraryLevels.ParseRelease(ProgramVersion.OfLibrary) ?? ProgramVersion.Unknown;

    /// <summary>Whether a release has a higher number than that of this program. False if it is unknown.</summary>
    public static bool IsNewer(string? release) => ParseNumber(release) > ParseNumber(Own);

    /// <summary>Says that a file cannot be read, with both releases and the remedy. The file is the subject of the sentence.</summary>
    /// <param name="release">The release that the file names; null if it names none.</param>
    /// <param name="theirs">What the file has, such as "format 8".</param>
    /// <param name="ours">What this program reads instead.</param>
    public static string DescribeNewerData(string? release, string theirs, string ours) =>
        $"needs {(release is null ? "a newer RxRaft" : $"RxRaft {release} or later")}: it has {theirs}, but this program has "
        + $"RxRaft {Own}, which reads up to {ours}. The data is unchanged, so use it with that version";

    private static Version? ParseNumber(string? release) => Version.TryParse(release?.Split('-', '+')[0], out var number) ? number : null;
}

using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.TestSupport;

/// <summary>The data that earlier releases have written into tests/releases. Tests get copies, so that they cannot change it.</summary>
public static class StoredReleases
{
    /// <summary>The names of the folders, such as <c>0.1.0</c>.</summary>
    public static IEnumerable<string> Versions =>
        new DirectoryInfo(Root).EnumerateDirectories().Select(folder => folder.Name).Where(name => char.IsAsciiDigit(name[0])).Order();

    /// <summary>The <see cref="Versions"/>; but only a new one while .ci/write-release-data records it.</summary>
    public static IEnumerable<string> RecordedVersions => IsRecording ? ["new"] : Versions;

    /// <summary>Whether a new release is being recorded. Only then is the slow check of determinism worth its time.</summary>
    public static bool IsRecording => NewRecordings is not null;

    private static string Root => Path.Combine(SourceTree.Root, "tests", "releases");

    private static string? NewRecordings => Environment.GetEnvironmentVariable("RXRAFT_NEW_RECORDINGS");

    public static string GetPath(string version) => Path.Combine(Root, version);

    /// <summary>Calls a function with a folder that has the recordings of one of the <see cref="RecordedVersions"/>.</summary>
    /// <remarks>It is a copy, because <c>UpgradeTest</c> replaces each recording that <c>RXRAFT_RECORD</c> names.</remarks>
    public static T UseRecordings<T>(string version, Func<string, T> use)
    {
        if (NewRecordings is { } folder) return use(folder);

        var copy = Directory.CreateTempSubdirectory($"rxraft-{version}-");
        try
        {
            CopyFiles(Path.Combine(GetPath(version), "recordings"), copy.FullName);
            return use(copy.FullName);
        }
        finally
        {
            copy.Delete(recursive: true);
        }
    }

    /// <summary>Copies the files of a folder that has no subfolders.</summary>
    public static void CopyFiles(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (var file in new DirectoryInfo(source).EnumerateFiles()) file.CopyTo(Path.Combine(target, file.Name));
    }
}

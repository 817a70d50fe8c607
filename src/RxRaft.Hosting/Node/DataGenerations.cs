using System.Globalization;
using System.IO;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The subdirectories for <see cref="RaftOptions.DataGeneration"/>, and the files that say which one is current.</summary>
/// <remarks>Only a restored cluster that serves leaves such a file. So a mistyped generation, or a failed restore, can be undone.</remarks>
internal static class DataGenerations
{
    private const string Prefix = "generation-", Suffix = ".restored", Option = nameof(RaftOptions.DataGeneration);

    /// <summary>Returns the directory of a generation, or without one the volume itself.</summary>
    /// <exception cref="ArgumentException">The data is in another directory.</exception>
    public static string ResolveDirectory(string volume, int? generation)
    {
        var files = Directory.Exists(volume) ? Directory.GetFiles(volume, "*", new EnumerationOptions()) : [];
        var current = files.Select(ParseGeneration).DefaultIfEmpty().Max();
        if (current > (generation ?? 0))
            throw new ArgumentException(
                TextFormat.Invariant($"Raft: a restore has replaced the data that {Option} names: set it to {current}. ")
                + "With the Helm chart, set 'generation' in your values, and upgrade with --no-hooks");
        if (generation == 1 && files.Any(file => Path.GetFileName(file) == StorageFileNames.Identity))
            throw new ArgumentException($"Raft: {Option} is 1, but {volume} itself has the data: move its files into {Prefix}1 there");

        return generation is { } number ? GetDirectory(volume, number) : volume;
    }

    /// <summary>Records that a restored cluster has served from a generation.</summary>
    /// <exception cref="IOException">The file cannot be created.</exception>
    public static void MarkRestored(string volume, int generation)
    {
        using var mark = OwnerOnly.OpenFile(GetDirectory(volume, generation) + Suffix, FileMode.Create, FileAccess.Write, FileShare.None);
        mark.Flush(flushToDisk: true);
        DirectorySync.Flush(volume);
    }

    private static string GetDirectory(string volume, int generation) =>
        Path.Combine(volume, TextFormat.Invariant($"{Prefix}{generation}"));

    /// <returns>0 for any other file.</returns>
    private static int ParseGeneration(string path) =>
        Path.GetFileName(path) is var name && name.StartsWith(Prefix, StringComparison.Ordinal) && Path.GetExtension(name) == Suffix
        && int.TryParse(name[Prefix.Length..^Suffix.Length], CultureInfo.InvariantCulture, out var number) ? number : 0;
}

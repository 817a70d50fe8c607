using System.Globalization;
using System.IO;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The subdirectories for <see cref="RaftOptions.DataGeneration"/>, and the files that say which one is current.</summary>
/// <remarks>Only a restored cluster that serves leaves such a file. So a mistyped generation, or a failed restore, can be undone.</remarks>
internal static class DataGenerations
{
    private const string Prefix = "generation-", Suffix = ".restored";

    /// <summary>Returns the directory of a generation.</summary>
    /// <exception cref="ArgumentException">A restore has replaced its data.</exception>
    public static string ResolveDirectory(string volume, int generation)
    {
        var marks = Directory.Exists(volume) ? Directory.GetFiles(volume, $"{Prefix}*{Suffix}") : [];
        var current = marks.Select(ParseGeneration).DefaultIfEmpty().Max();
        return current <= generation ? GetDirectory(volume, generation) : throw new ArgumentException(TextFormat.Invariant(
            $"Raft: {nameof(RaftOptions.DataGeneration)} is {generation}, but a restore has replaced that data: set it to {current}. ")
            + "With the Helm chart, set 'generation' in your values, and upgrade with --no-hooks");
    }

    /// <summary>Records that a restored cluster has served from a generation.</summary>
    /// <exception cref="IOException">The file cannot be created.</exception>
    public static void MarkRestored(string volume, int generation)
    {
        using var mark = File.Create(GetDirectory(volume, generation) + Suffix);
        mark.Flush(flushToDisk: true);
    }

    private static string GetDirectory(string volume, int generation) =>
        Path.Combine(volume, TextFormat.Invariant($"{Prefix}{generation}"));

    private static int ParseGeneration(string mark) =>
        int.TryParse(Path.GetFileName(mark)[Prefix.Length..^Suffix.Length], CultureInfo.InvariantCulture, out var number) ? number : 0;
}

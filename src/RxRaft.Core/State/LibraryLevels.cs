using System.Buffers;

namespace RxRaft.Protocol;

/// <summary>Names the release of RxRaft that has introduced each <see cref="ClusterMetadata.LibraryLevel"/>.</summary>
/// <remarks>
/// Operators install releases, not levels. A program cannot know the names of later levels, so messages and files carry them.
/// </remarks>
internal static class LibraryLevels
{
    /// <summary>The level of a log before its first configuration, and of all data of RxRaft 0.1.0.</summary>
    public const int First = 1;

    /// <summary>From this level, an entry can depend on a timer or on leases.</summary>
    public const int Conditions = 2;

    /// <summary>From this level, a configuration can have a <see cref="ClusterMetadata.ErasureIndex"/>.</summary>
    public const int Erasure = 2;

    /// <summary>From this level, the entry that opens a session names its proposer.</summary>
    public const int Proposers = 2;

    /// <summary>The most characters in the name of a release.</summary>
    public const int MaxReleaseLength = 32;

    private static readonly SearchValues<char> ReleaseCharacters =
        SearchValues.Create("0123456789.-abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");

    /// <summary>Returns the first release that supports a level; null for a level that this program does not know.</summary>
    public static string? FindRelease(int level) => level switch
    {
        1 => "0.1.0",
        2 => "0.2.0",
        < First or > ClusterMetadata.MaxLibraryLevel => null,       // so a new level without a name does not compile
    };

    /// <summary>Returns the release in a text from a peer or a file, without build metadata; null unless it is safe to print.</summary>
    public static string? ParseRelease(string text)
    {
        var release = text.Split('+')[0].Trim();
        var isValid = release.Length is > 0 and <= MaxReleaseLength && !release.AsSpan().ContainsAnyExcept(ReleaseCharacters);
        return isValid ? release : null;
    }

    /// <summary>Returns a text such as "library level 2 (RxRaft 0.2.0)".</summary>
    /// <param name="newerRelease">The release of a level that this program does not know.</param>
    public static string Describe(int level, string? newerRelease = null)
    {
        var release = (FindRelease(level) ?? newerRelease) is { } name ? $"RxRaft {name}" : "a newer RxRaft";
        return TextFormat.Invariant($"library level {level} ({release})");
    }

    /// <summary>Describes the highest level of a node.</summary>
    public static string Describe(NodeInfo node) => Describe(node.LibraryLevel, node.NewerRelease);

    /// <summary>Returns the level of the entries after a configuration. That of a node that has joined later begins empty.</summary>
    public static int GetActive(ClusterMetadata metadata) => Math.Max(First, metadata.LibraryLevel);

    /// <summary>Returns the highest level of the configurations among some entries; 0 if there is none.</summary>
    public static int GetHighest(LogEntries entries)
    {
        var highest = 0;
        for (var i = 0; i < entries.RunCount; i++)
            if (entries.GetRun(i).First.Payload is Payload.Configure(var configuration))
                highest = Math.Max(highest, configuration.Metadata.LibraryLevel);
        return highest;
    }
}

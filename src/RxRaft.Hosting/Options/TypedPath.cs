using System.IO;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Finds paths that were meant for a shell or for another system. Taken literally, they lead to another place.</summary>
/// <remarks>Such a path is never corrected, because an earlier start may have put the only copy of the data at the literal one.</remarks>
internal static class TypedPath
{
    private const string Quotes = "\"'“”‘’";

    /// <summary>Returns the end of a sentence that begins with the name of the setting; null if the path means what it says.</summary>
    public static string? FindProblem(string path) => path switch
    {
        "" => null,
        _ when path.Any(char.IsControl) =>
            "which has a control character: save the file with Unix line ends, and in JSON write each backslash twice",
        _ when path != path.Trim() => "which begins or ends with a space: leave it out",
        _ when Quotes.Contains(path[0]) || Quotes.Contains(path[^1]) => "whose quotes would be part of the name: leave them out",
        ['~', ..] => "whose ~ no shell has replaced: write the full path",
        _ when IsForeign(path) => "which is not a path of this system: write the full path, without a scheme or a drive of another system",
        _ when HasNewName(path, HasVariable) =>
            "whose variable no shell has replaced: write the full path. If that is really the name, create the directory first",
        _ when HasNewName(path, name => name.Contains(" #", StringComparison.Ordinal)) =>
            "whose comment would be part of the name: put it on its own line. If that is really the name, create the directory first",
        _ => null,
    };

    /// <summary>Whether it begins like <c>file:///data</c>, or outside Windows like <c>C:\data</c>.</summary>
    private static bool IsForeign(string path) =>
        !Path.IsPathFullyQualified(path) && path.Split(':', 2) is [var scheme, ['/' or '\\', ..]] && scheme.All(char.IsAsciiLetter);

    /// <summary>Whether the path has a suspicious name. A full path may lead through existing directories of any name.</summary>
    private static bool HasNewName(string path, Func<string, bool> isSuspicious)
    {
        var isFull = Path.IsPathFullyQualified(path);
        for (var rest = path; !string.IsNullOrEmpty(rest); rest = Path.GetDirectoryName(rest))
            if (isSuspicious(Path.GetFileName(rest))) return !(isFull && Directory.Exists(rest));

        return false;
    }

    /// <summary>Whether a name has <c>$NAME</c>, <c>${NAME}</c>, <c>$(NAME)</c>, <c>%NAME%</c> or a specifier of systemd.</summary>
    private static bool HasVariable(string name)
    {
        var afterSigns = name.Split('$', '%').Skip(1);
        return afterSigns.Any(rest => rest is [var first, ..] && (char.IsAsciiLetter(first) || first is '_' or '{' or '('));
    }
}

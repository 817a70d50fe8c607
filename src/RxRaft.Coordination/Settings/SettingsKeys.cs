using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The rules for the keys and values of settings.</summary>
internal static class SettingsKeys
{
    public const int MaxKeyLength = 256, MaxValueLength = 16 << 10;

    /// <summary>The local switch that starts a process without the settings of the cluster.</summary>
    public const string IgnoreSwitch = "RaftSettings:Ignore";

    /// <summary>Ends the key that marks a section as replaced. As an ordinary key it needs no rules of its own in the history.</summary>
    private const string ReplaceSuffix = ":$replace";

    /// <summary>A wrong value there would lock operators out of every node, and a client could grant itself their permissions.</summary>
    private static readonly ImmutableArray<string> ReservedSections =
    [
        "AllowedHosts", "Authentication", "ForwardedHeaders_Enabled", "Http_Ports", "Https_Port", "Https_Ports", "Kestrel", "Raft",
        "RaftClient", "RaftSettings", "Urls",
    ];

    public static StringComparer Comparer => StringComparer.OrdinalIgnoreCase;

    /// <remarks>Keys are ASCII, because nodes with and without ICU disagree about the case of some other letters.</remarks>
    public static string? FindProblem(Setting? setting) => setting switch
    {
        null or { Key: null or "" } => "The key of a setting is empty",
        { Key.Length: > MaxKeyLength } => TextFormat.Invariant(
            $"The key of a setting has {setting.Key.Length} characters: use at most {MaxKeyLength}"),
        { Key: var key } when key.AsSpan().ContainsAnyExceptInRange(' ', '~') || key.Split(':').Any(IsBadSection) =>
            $"A setting has the key '{Handshake.SanitizeForLog(key)}': use printable ASCII characters, with only ':' between its sections",
        { Key: var key } when ReservedSections.Any(section => IsInSection(key, section)) =>
            $"'{key}' configures how a process is reached, so it cannot be replicated: set it in the configuration of each process",
        { Key: var key, Value: not null } when IsInSection(key, "Logging") && !IsLogLevel(key) =>
            $"'{key}' could make the loggers of all nodes fail: replicate only log levels, with at most one '*' in a category",
        { Value.Length: > MaxValueLength } => TextFormat.Invariant(
            $"The value of '{setting.Key}' has {setting.Value.Length} characters: use at most {MaxValueLength}"),
        _ => null,
    };

    /// <summary>Whether a key is the section itself, or below it.</summary>
    public static bool IsInSection(string key, string section) =>
        key.StartsWith(section, StringComparison.OrdinalIgnoreCase) && (key.Length == section.Length || key[section.Length] == ':');

    /// <summary>Whether a key matters to options that have read these keys and sections.</summary>
    public static bool IsCoveredBy(string key, IReadOnlySet<string> readPaths) => GetPath(key).Any(readPaths.Contains)
        || (FindReplacedSection(key) is { } section && readPaths.Any(path => IsInSection(path, section)));

    /// <summary>Returns <c>Limits</c> for <c>Limits:Orders:Max</c>.</summary>
    public static string GetTopSection(string key) => key.Split(':', 2)[0];

    public static string CreateReplaceMark(string section) => section + ReplaceSuffix;

    /// <summary>Returns the section that a key marks as replaced; null for any other key.</summary>
    public static string? FindReplacedSection(string key) =>
        key.EndsWith(ReplaceSuffix, StringComparison.OrdinalIgnoreCase) ? key[..^ReplaceSuffix.Length] : null;

    /// <summary>Returns the sections that contain a key, from the top down, and at last the key itself.</summary>
    public static IEnumerable<string> GetPath(string key) =>
        Enumerable.Range(0, key.Length + 1).Where(end => end == key.Length || key[end] == ':').Select(end => key[..end]);

    /// <remarks>The options of logging accept any other value, and the loggers throw only when they use it.</remarks>
    private static bool IsLogLevel(string key) =>
        key.Split(':') is [_, .., var parent, var category] and { Length: 3 or 4 }
        && Comparer.Equals(parent, "LogLevel") && category.AsSpan().Count('*') <= 1;

    private static bool IsBadSection(string section) => section is [] or [' ', ..] or [.., ' '];
}

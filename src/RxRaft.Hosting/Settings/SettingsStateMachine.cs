using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>A key with its value, or with null if it has none.</summary>
internal sealed record Setting(string Key, string? Value);

/// <summary>All settings.</summary>
/// <param name="Revision">Counts the changes that had an effect.</param>
internal sealed record SettingsState(long Revision, ImmutableSortedDictionary<string, string> Values)
{
    public static readonly SettingsState Empty = new(0, ImmutableSortedDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase));
}

/// <summary>The content of a <see cref="SettingsChange"/>.</summary>
internal sealed record SettingsCommand(ImmutableList<Setting> Conditions, ImmutableList<Setting> Writes);

internal enum SettingsOutcome { Applied, ConditionFailed, Invalid }

/// <summary>The result of a <see cref="SettingsCommand"/>.</summary>
/// <param name="Reason">Why it was not applied, in English. It quotes no value, because values may be secret.</param>
internal sealed record SettingsResult(SettingsOutcome Outcome, string Reason = "");

/// <summary>A replicated dictionary with compare-and-set.</summary>
internal sealed class SettingsStateMachine : JsonStateMachine<SettingsState, SettingsCommand, SettingsResult>
{
    public const int MaxKeyLength = 256, MaxValueLength = 16 << 10;

    /// <summary>Every process gets all settings after each change. They fit into a frame even if JSON escapes every character.</summary>
    public const int MaxTotalLength = 256 << 10;

    public static readonly RaftQuery<SettingsState, long> Revision = new("revision", state => state.Revision);

    public static readonly RaftPart<SettingsState, SettingsCommand, SettingsResult> Part =
        new("settings", new SettingsStateMachine(), Revision)
        {
            Describe = (state, _) => [new("values", ["key", "value"], state.Values.Select(pair => new[] { pair.Key, pair.Value }))],
        };

    /// <summary>A wrong value there would lock operators out of every node, and a client could grant itself their rights.</summary>
    private static readonly ImmutableArray<string> ReservedSections =
        ["AllowedHosts", "Authentication", "Http_Ports", "Https_Ports", "Kestrel", "Raft", "Urls"];

    public override SettingsState InitialState => SettingsState.Empty;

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
        { Value.Length: > MaxValueLength } => TextFormat.Invariant(
            $"The value of '{setting.Key}' has {setting.Value.Length} characters: use at most {MaxValueLength}"),
        _ => null,
    };

    public static bool IsInSection(string key, string section) => $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);

    public override (SettingsState State, SettingsResult Result) Apply(SettingsState state, SettingsCommand command, ApplyContext context)
    {
        if (command.Conditions.Concat(command.Writes).Select(FindProblem).FirstOrDefault(found => found is not null) is { } problem)
            return (state, new(SettingsOutcome.Invalid, problem));
        if (command.Conditions.Find(expected => state.Values.GetValueOrDefault(expected.Key) != expected.Value) is { } failed)
            return (state, new(SettingsOutcome.ConditionFailed, $"'{failed.Key}' does not have the expected value: nothing was changed"));

        var values = command.Writes.Aggregate(state.Values, Write);
        var length = values.Sum(setting => setting.Key.Length + setting.Value.Length);
        if (length > MaxTotalLength)
            return (state, new(SettingsOutcome.Invalid, TextFormat.Invariant(
                $"All settings would have {length} characters, but the limit is {MaxTotalLength}: keep larger data in a state machine")));

        return (values == state.Values ? state : new(state.Revision + 1, values), new(SettingsOutcome.Applied));
    }

    private static bool IsBadSection(string section) => section is [] or [' ', ..] or [.., ' '];

    private static ImmutableSortedDictionary<string, string> Write(ImmutableSortedDictionary<string, string> values, Setting write) =>
        write.Value is null ? values.Remove(write.Key) : values.SetItem(write.Key, write.Value);
}

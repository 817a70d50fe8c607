using System.Collections;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Reflection;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Coordination;

/// <summary>Finds keys and values that options would accept, but would not understand as their author has meant them.</summary>
/// <remarks>Only new changes are checked. What the cluster already has never keeps a process from starting.</remarks>
internal static class MisreadSettings
{
    /// <summary>What stands between sections in the name of an environment variable.</summary>
    private const string VariableSeparator = "__";

    /// <summary>Says what to write instead; null if the change is clear. It quotes no value, because values may be secret.</summary>
    public static string? FindProblem(SettingsValidator validator, SettingsState state, SettingsCommand command)
    {
        if (command is not SettingsCommand.Change change) return null;

        // A key that exists is meant literally if it is only compared or removed.
        var mentioned = change.Conditions.Concat(change.Writes.Where(write => write.Value is null)).Select(setting => setting.Key);
        var after = SettingsStateMachine.Instance.Apply(state, command, context: default).State.Values;
        var missing = mentioned.FirstOrDefault(key => IsVariableName(key) && !Contains(state.Values, key) && !Contains(after, key));
        if (missing is not null) return DescribeSpelling(missing);

        var written = change.Writes
            .Where(write => write.Value is not null && after.GetValueOrDefault(write.Key) == write.Value)
            .Where(write => Respell(write.Key) != write.Key || MayBeTime(write.Value!))
            .ToList();
        if (written is []) return null;

        var dryRun = validator.BindAll(after);
        var unread = written.Where(write => Respell(write.Key) != write.Key && !Reads(dryRun, write.Key)).ToList();
        return FindSpellingProblem(validator, after, unread)
            ?? written.Select(write => FindTimeProblem(dryRun, write)).FirstOrDefault(problem => problem is not null);
    }

    private static bool Contains(SettingValues values, string section) => values.Keys.Any(key => SettingsKeys.IsInSection(key, section));

    /// <remarks>Further down, the two underscores may belong to a name, such as that of a tenant or a feature.</remarks>
    private static bool IsVariableName(string key) =>
        SettingsKeys.GetTopSection(key).Trim('_').Contains(VariableSeparator, StringComparison.Ordinal);

    private static string Respell(string key) =>
        key.Replace(VariableSeparator, ":", StringComparison.Ordinal).Replace('.', ':').Replace('/', ':');

    private static bool Reads(DryRun dryRun, string key) => dryRun.Bindings.Any(binding => binding.ReadPaths.Contains(key));

    /// <param name="unread">Writes whose keys have other separators than colons, and which no options of this process read.</param>
    private static string? FindSpellingProblem(SettingsValidator validator, SettingValues values, List<Setting> unread)
    {
        if (unread is []) return null;
        if (unread.Find(write => IsVariableName(write.Key)) is { } variable) return DescribeSpelling(variable.Key);

        var respelled = validator.BindAll(SettingsState.Overwrite(values, unread.Select(write => write with { Key = Respell(write.Key) })));
        return unread.Find(write => Reads(respelled, Respell(write.Key))) is { } meant ? DescribeSpelling(meant.Key) : null;
    }

    private static string DescribeSpelling(string key)
    {
        var name = SettingsKeys.FindReplacedSection(key) ?? key;
        var meant = IsVariableName(name) ? name.Replace(VariableSeparator, ":", StringComparison.Ordinal) : Respell(name);
        return $"'{name}' would reach no option, so nothing was changed: only ':' separates sections here. Write '{meant}'";
    }

    /// <summary>Saves the dry run for most texts.</summary>
    private static bool MayBeTime(string value) => value.Any(char.IsAsciiDigit);

    private static string? FindTimeProblem(DryRun dryRun, Setting write)
    {
        var problems =
            from binding in dryRun.Bindings
            where binding.ReadPaths.Contains(write.Key)
            let problem = FindTimeProblem(write.Value!.Trim(), FindBoundValue(binding.Instance, write.Key))
            where problem is not null
            select $"'{write.Key}' would be misread by {binding.Id}, so nothing was changed: it has a value {problem}";
        return problems.FirstOrDefault();
    }

    /// <param name="bound">What the options have made of the text. If a setup has read it in its own way, that is right.</param>
    private static string? FindTimeProblem(string text, object? bound)
    {
        var culture = CultureInfo.InvariantCulture;
        if (bound is TimeSpan duration)
            return TimeSpan.TryParse(text, culture, out var usual) && usual == duration ? TypedText.FindDurationProblem(text) : null;
        if (bound is not (DateTimeOffset or DateTime or DateOnly)) return null;
        if (!DateTime.TryParse(text, culture, DateTimeStyles.RoundtripKind, out var time)) return null;

        if (HasAmbiguousDate(text)) return "whose day and month could be swapped: write the year first, as in 2027-03-01";
        return bound is DateTimeOffset && time.Kind == DateTimeKind.Unspecified
            ? "without a zone, which each process would read in its own: write it like 2027-03-01T03:00:00Z, or with an offset"
            : null;
    }

    private static bool HasAmbiguousDate(string text) =>
        text.Split('/', '.', '-') is [{ Length: <= 2 } first, var second, _, ..]
        && int.TryParse(first, CultureInfo.InvariantCulture, out _)
        && int.TryParse(second, CultureInfo.InvariantCulture, out _);

    /// <remarks>Options do not tell their section. So the longest end of the key that leads to a member is taken.</remarks>
    private static object? FindBoundValue(object? options, string key)
    {
        var names = key.Split(':');
        return Enumerable.Range(0, names.Length)
            .Select(start => names.Skip(start).Aggregate(options, FindMember))
            .FirstOrDefault(value => value is not null);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the metadata of a property, only this check is lost")]
    private static object? FindMember(object? owner, string name)
    {
        if (owner is IDictionary dictionary)
            return dictionary.Keys.Cast<object>().FirstOrDefault(key => IsNamed($"{key}")) is { } found ? dictionary[found] : null;
        if (owner is IList list)
            return int.TryParse(name, CultureInfo.InvariantCulture, out var index) ? list.Cast<object>().ElementAtOrDefault(index) : null;

        var properties = owner?.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance) ?? [];
        var property = properties.FirstOrDefault(one => IsNamed(one.Name) && one.CanRead && one.GetIndexParameters() is []);
        try
        {
            return property?.GetValue(owner);
        }
        catch (TargetInvocationException)
        {
            return null;        // the application gets the exception when it reads the property
        }

        bool IsNamed(string other) => SettingsKeys.Comparer.Equals(other, name);
    }
}

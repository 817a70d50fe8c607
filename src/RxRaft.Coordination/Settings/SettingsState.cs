using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>All settings.</summary>
/// <param name="Revision">Counts the changes that had an effect.</param>
internal sealed record SettingsState(long Revision, SettingValues Values)
{
    public static readonly SettingsState Empty = new(0, ImmutableSortedDictionary.Create<string, string>(SettingsKeys.Comparer));

    /// <summary>The latest changes, oldest first. Within one top section, no change is missing after one that is kept.</summary>
    public ImmutableList<SettingsRevision> History { get; init; } = [];

    public ImmutableList<SettingsRejection> Rejections { get; init; } = [];

    /// <summary>The revision with which a clone for tests has begun; otherwise 0. Options never fall back to earlier values.</summary>
    public long CloneRevision { get; init; }

    /// <summary>Returns the keys whose values differ, in their order.</summary>
    public static List<string> FindChangedKeys(SettingValues before, SettingValues after) =>
        [.. before.Keys.Union(after.Keys, SettingsKeys.Comparer)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key)).Order(SettingsKeys.Comparer)];

    /// <summary>Gives exactly these keys these values. Null removes one.</summary>
    public static SettingValues Overwrite(SettingValues values, IEnumerable<Setting> settings) =>
        settings.Aggregate(values, (all, one) => one.Value is null ? all.Remove(one.Key) : all.SetItem(one.Key, one.Value));

    /// <summary>Returns each change of the history with all values before and after it, newest first.</summary>
    public IEnumerable<(SettingsRevision Change, SettingValues Before, SettingValues After)> WalkBack()
    {
        var after = Values;
        foreach (var change in History.Reverse())
        {
            var before = Overwrite(after, change.Replaced);
            yield return (change, before, after);
            after = before;
        }
    }

    /// <summary>Returns the values and the history of some sections; of all if none is named.</summary>
    public SettingsState Select(string[] sections)
    {
        var values = Values.WithComparers(SettingsKeys.Comparer);       // the result of a query has lost it
        if (sections is []) return this with { Values = values };

        var history = (this with { Values = values }).WalkBack().Reverse().Select(step => step.Change with
        {
            Replaced = [.. step.Change.Replaced.Where(old => IsSelected(old.Key)), .. FindChangedMarks(step.Before, step.After)],
        });
        var own = values.RemoveRange(values.Keys.Where(key => !IsSelected(key)));
        return this with { Values = Overwrite(own, GetMarks(values)), History = [.. history] };

        bool IsSelected(string key) => sections.Any(section => SettingsKeys.IsInSection(key, section))
            && !sections.Contains(SettingsKeys.FindReplacedSection(key), SettingsKeys.Comparer);

        IEnumerable<Setting> FindChangedMarks(SettingValues before, SettingValues after) => GetMarks(before).Except(GetMarks(after));

        // A section is also replaced if one above it is.
        IEnumerable<Setting> GetMarks(SettingValues all) =>
            from section in sections
            let marks = SettingsKeys.GetPath(section).Select(path => all.GetValueOrDefault(SettingsKeys.CreateReplaceMark(path)))
            select new Setting(SettingsKeys.CreateReplaceMark(section), marks.FirstOrDefault(mark => mark is not null));
    }
}

/// <summary>A change in the history.</summary>
/// <param name="Number">The revision that it has created.</param>
/// <param name="Replaced">Each key that it has changed, with the value before.</param>
internal sealed record SettingsRevision(long Number, DateTimeOffset Date, string Author, ImmutableList<Setting> Replaced)
{
    /// <summary>Whether the keys of some of its sections were forgotten.</summary>
    public bool IsPartial { get; init; }

    public IEnumerable<string> GetTopSections() =>
        Replaced.Select(old => SettingsKeys.GetTopSection(old.Key)).Distinct(SettingsKeys.Comparer);

    public bool Touches(string section) => Replaced.Exists(old => SettingsKeys.IsInSection(old.Key, section));
}

/// <summary>A setting that is invalid for some options. It is forgotten at the next change of its top section.</summary>
/// <param name="Processes">The first ones that have reported it.</param>
internal sealed record SettingsRejection(string Options, string Key, ImmutableList<string> Processes);

/// <summary>A change as operators see it.</summary>
internal sealed record SettingsHistoryEntry(long Revision, DateTimeOffset Date, string Author, IReadOnlyList<ChangedSetting> Changes);

/// <summary>One key of a change. Null means that it did not exist.</summary>
internal sealed record ChangedSetting(string Key, string? Before, string? After);

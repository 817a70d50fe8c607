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

    /// <summary>The latest changes, oldest first. For each key, no change is missing after one that is kept.</summary>
    public ImmutableList<SettingsRevision> History { get; init; } = [];

    /// <summary>Returns the keys whose values differ, in their order.</summary>
    public static List<string> FindChangedKeys(SettingValues before, SettingValues after) =>
        [.. before.Keys.Union(after.Keys, SettingsKeys.Comparer)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key)).Order(SettingsKeys.Comparer)];

    /// <summary>Returns those keys with their later values.</summary>
    public static List<Setting> FindChanges(SettingValues before, SettingValues after) =>
        FindChangedKeys(before, after).ConvertAll(key => new Setting(key, after.GetValueOrDefault(key)));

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

    /// <summary>Returns the rejected changes that are not corrected yet.</summary>
    /// <remarks>A later change of the reported key corrects them, unless it is rejected too.</remarks>
    public ImmutableList<ChangeGroup> FindRejectedChanges()
    {
        if (History.TrueForAll(change => change.Rejections.IsEmpty)) return [];

        return WalkBack().Reverse().Aggregate(ImmutableList<ChangeGroup>.Empty, (groups, step) =>
        {
            var writes = step.Change.Replaced.ConvertAll(old => old with { Value = step.After.GetValueOrDefault(old.Key) });
            var (others, joined) = ChangeGroup.Join(groups, step.Change.Number, writes);
            var reports = joined.Reports.Union(step.Change.Rejections).ToImmutableList();
            return reports.IsEmpty ? others : others.Add(joined with { Reports = reports });
        });
    }

    /// <summary>Returns the revisions of <see cref="FindRejectedChanges"/>.</summary>
    public IReadOnlySet<long> FindRejectedRevisions() => ChangeGroup.GetRevisions(FindRejectedChanges());
}

/// <summary>A change in the history.</summary>
/// <param name="Number">The revision that it has created.</param>
/// <param name="Replaced">Each key that it has changed, with the value before.</param>
internal sealed record SettingsRevision(long Number, DateTimeOffset Date, string Author, ImmutableList<Setting> Replaced)
{
    /// <summary>For each cause, the first process that has reported that it does not use the change.</summary>
    public ImmutableList<SettingsRejection> Rejections { get; init; } = [];

    /// <summary>The client of each report, also of those that were withdrawn.</summary>
    public ImmutableList<string> Reporters { get; init; } = [];

    public bool HasReport(ulong cause) => Rejections.Exists(report => report.Cause == cause);

    public IEnumerable<string> GetTopSections() =>
        Replaced.Select(old => SettingsKeys.GetTopSection(old.Key)).Distinct(SettingsKeys.Comparer);
}

/// <summary>The report of a process whose options reject a change.</summary>
/// <param name="Key">The setting that has most likely made them invalid.</param>
/// <param name="Cause">See <see cref="InvalidOptions.Cause"/>.</param>
/// <param name="Client">The name in the certificate of a remote client; otherwise empty.</param>
internal sealed record SettingsRejection(string Process, string Options, string Key, ulong Cause, string Client = "");

/// <summary>A change as operators see it.</summary>
/// <param name="Rejections">Empty once the change is corrected.</param>
internal sealed record SettingsHistoryEntry(
    long Revision, DateTimeOffset Date, string Author, IReadOnlyList<ChangedSetting> Changes, IReadOnlyList<SettingsRejection> Rejections);

/// <summary>One key of a change. Null means that it did not exist.</summary>
internal sealed record ChangedSetting(string Key, string? Before, string? After);

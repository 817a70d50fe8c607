using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Coordination;

/// <summary>All settings.</summary>
/// <param name="Revision">Counts the changes that had an effect.</param>
internal sealed record SettingsState(long Revision, SettingValues Values)
{
    public static readonly SettingsState Empty = new(0, ImmutableSortedDictionary.Create<string, string>(SettingsKeys.Comparer));

    /// <summary>The latest changes, oldest first.</summary>
    public ImmutableList<SettingsRevision> History { get; init; } = [];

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
}

/// <summary>A change in the history.</summary>
/// <param name="Number">The revision that it has created.</param>
/// <param name="Replaced">Each key that it has changed, with the value before.</param>
internal sealed record SettingsRevision(long Number, DateTimeOffset Date, string Author, ImmutableList<Setting> Replaced)
{
    /// <summary>Only for the writer of the change. It says nothing about the present, because its process may be gone.</summary>
    public RejectionReport? Rejection { get; init; }

    public IEnumerable<string> GetTopSections() =>
        Replaced.Select(old => SettingsKeys.GetTopSection(old.Key)).Distinct(SettingsKeys.Comparer);
}

/// <summary>The content of a <see cref="SettingsRejection"/>.</summary>
internal sealed record RejectionReport(string Process, string Options, string Key, bool IsCausedByChange);

/// <summary>A change as operators see it.</summary>
/// <param name="Rejection">What a running process has reported when the change arrived; null if none has.</param>
internal sealed record SettingsHistoryEntry(
    long Revision, DateTimeOffset Date, string Author, IReadOnlyList<ChangedSetting> Changes, RejectionReport? Rejection);

/// <summary>One key of a change. Null means that it did not exist.</summary>
internal sealed record ChangedSetting(string Key, string? Before, string? After);

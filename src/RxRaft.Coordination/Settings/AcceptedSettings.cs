using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>The settings that one process uses: those of the cluster, without the changes that its options reject.</summary>
/// <param name="Revision">The latest one that the process has looked at.</param>
/// <param name="Values">Those of all sections, also of sections that the process does not take.</param>
/// <remarks>Each top section has values that it has once had in the cluster, and moves only to later ones.</remarks>
internal sealed record AcceptedSettings(long Revision, SettingValues Values, ImmutableList<ChangeGroup> Rejected)
{
    public IReadOnlySet<long> RejectedRevisions => ChangeGroup.GetRevisions(Rejected);

    /// <summary>Returns where a starting process begins: before the changes that running processes have reported as rejected.</summary>
    /// <param name="hasOptions">Whether the process has the options that a report names.</param>
    public static AcceptedSettings SkipRejected(SettingsState state, Func<string, bool> hasOptions)
    {
        var groups = state.FindRejectedChanges().FindAll(group => group.Reports.Exists(report => hasOptions(report.Options)));
        var revisions = ChangeGroup.GetRevisions(groups);
        var skipped = state.History.Reverse().Where(change => revisions.Contains(change.Number));
        return new(state.Revision, Undo(state.Values, skipped), groups);
    }

    /// <summary>Returns a problem that no running process has reported for the same changes; null if there is none.</summary>
    public InvalidOptions? FindUnreported(SettingsState state) => Rejected
        .Find(group => !state.History.Exists(change => group.Revisions.Contains(change.Number) && change.HasReport(group.Problem!.Cause)))
        ?.Problem;

    /// <summary>Takes all that is new or was rejected. If that is invalid as a whole, it tries the changes in their order.</summary>
    /// <param name="findProblem">Gets the values before and after a step. Returns null if the options accept the step.</param>
    public AcceptedSettings Advance(SettingsState state, Func<SettingValues, SettingValues, InvalidOptions?> findProblem)
    {
        if (findProblem(Values, state.Values) is null) return new(state.Revision, state.Values, []);

        var next = new AcceptedSettings(state.Revision, Values, []);
        foreach (var (revision, writes) in FindPendingChanges(state))
        {
            var (others, group) = ChangeGroup.Join(next.Rejected, revision, writes);
            var values = SettingsState.Overwrite(next.Values, group.Writes);
            next = findProblem(next.Values, values) is { } problem
                ? next with { Rejected = others.Add(group with { Problem = problem }) }
                : next with { Values = values, Rejected = others };
        }

        return next;
    }

    private static SettingValues Undo(SettingValues values, IEnumerable<SettingsRevision> newestFirst) =>
        newestFirst.Aggregate(values, (later, change) => SettingsState.Overwrite(later, change.Replaced));

    /// <summary>Returns the changes that are not taken yet, oldest first. Those that the history lacks count as revision 0.</summary>
    private IEnumerable<(long Revision, List<Setting> Writes)> FindPendingChanges(SettingsState state)
    {
        var rejected = RejectedRevisions;
        var steps = state.WalkBack().Where(step => step.Change.Number > Revision || rejected.Contains(step.Change.Number)).ToList();
        var forgotten = SettingsState.FindChanges(Values, Undo(state.Values, steps.Select(step => step.Change)));
        if (forgotten is not []) yield return (0, forgotten);

        foreach (var (change, before, after) in Enumerable.Reverse(steps))
            yield return (change.Number, SettingsState.FindChanges(before, after));
    }
}

/// <summary>A rejected change, and the later ones in its top sections.</summary>
/// <param name="Writes">The latest value of each of their keys.</param>
/// <remarks>They count as one. Otherwise options could get a mix that was never set, such as an old account with a new password.</remarks>
internal sealed record ChangeGroup(ImmutableList<long> Revisions, ImmutableList<Setting> Writes)
{
    /// <summary>Why this process rejects them; null if it has not tried them.</summary>
    public InvalidOptions? Problem { get; init; }

    /// <summary>Those in the cluster whose keys are not corrected yet. Empty once this process has tried the changes.</summary>
    public ImmutableList<SettingsRejection> Reports { get; init; } = [];

    public static IReadOnlySet<long> GetRevisions(IEnumerable<ChangeGroup> groups) =>
        groups.SelectMany(group => group.Revisions).ToHashSet();

    /// <summary>Returns the groups that share no top section with a change, and the change joined with all other groups.</summary>
    public static (ImmutableList<ChangeGroup> Others, ChangeGroup Joined) Join(
        ImmutableList<ChangeGroup> groups, long revision, IReadOnlyList<Setting> writes)
    {
        var keys = writes.Select(write => write.Key).ToHashSet(SettingsKeys.Comparer);
        var sections = keys.Select(SettingsKeys.GetTopSection).ToHashSet(SettingsKeys.Comparer);
        var related = groups.FindAll(group => group.Writes.Exists(write => sections.Contains(SettingsKeys.GetTopSection(write.Key))));
        var earlierWrites = related.SelectMany(group => group.Writes).Where(write => !keys.Contains(write.Key));
        var joined = new ChangeGroup([.. related.SelectMany(group => group.Revisions), revision], [.. earlierWrites, .. writes])
        {
            Reports = [.. related.SelectMany(group => group.Reports).Where(report => !keys.Contains(report.Key))],
        };
        return (groups.RemoveRange(related), joined);
    }
}

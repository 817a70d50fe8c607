using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>The settings that one process uses: those of the cluster, without the changes that its options reject.</summary>
/// <param name="Revision">The latest one that the process has looked at.</param>
/// <param name="Values">Those of all sections, also of sections that the process does not take.</param>
/// <remarks>A key moves only to a later value of the cluster, so nothing goes back in time. A change is taken or left as a whole.</remarks>
internal sealed record AcceptedSettings(long Revision, SettingValues Values, ImmutableList<ChangeGroup> Rejected)
{
    public static readonly AcceptedSettings None = new(0, SettingsState.Empty.Values, []);

    /// <summary>Returns where a starting process begins: before the changes that running processes have reported as rejected.</summary>
    public static AcceptedSettings SkipRejected(SettingsState state)
    {
        var revisions = state.FindRejectedRevisions();
        var skipped = state.History.Reverse().Where(change => revisions.Contains(change.Number));
        return new(state.Revision, Undo(state.Values, skipped), state.FindRejectedChanges());
    }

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
        var rejected = Rejected.SelectMany(group => group.Revisions).ToHashSet();
        var steps = state.WalkBack().Where(step => step.Change.Number > Revision || rejected.Contains(step.Change.Number)).ToList();
        var forgotten = SettingsState.FindChanges(Values, Undo(state.Values, steps.Select(step => step.Change)));
        if (forgotten is not []) yield return (0, forgotten);

        foreach (var (change, before, after) in Enumerable.Reverse(steps))
            yield return (change.Number, SettingsState.FindChanges(before, after));
    }
}

/// <summary>A rejected change, and the later ones that share a key with it. They count as one, so that none is split.</summary>
/// <param name="Writes">The latest value of each of their keys.</param>
internal sealed record ChangeGroup(ImmutableList<long> Revisions, ImmutableList<Setting> Writes)
{
    /// <summary>Why this process rejects them; null if it has not tried them.</summary>
    public InvalidOptions? Problem { get; init; }

    /// <summary>Returns the groups that share no key with a change, and the change joined with all other groups.</summary>
    public static (ImmutableList<ChangeGroup> Others, ChangeGroup Joined) Join(
        ImmutableList<ChangeGroup> groups, long revision, IReadOnlyList<Setting> writes)
    {
        var keys = writes.Select(write => write.Key).ToHashSet(SettingsKeys.Comparer);
        var related = groups.FindAll(group => group.Writes.Exists(write => keys.Contains(write.Key)));
        var earlierWrites = related.SelectMany(group => group.Writes).Where(write => !keys.Contains(write.Key));
        var joined = new ChangeGroup([.. related.SelectMany(group => group.Revisions), revision], [.. earlierWrites, .. writes]);
        return (groups.RemoveRange(related), joined);
    }
}

using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>A replicated dictionary with compare-and-set, and a bounded history.</summary>
internal sealed class SettingsStateMachine()
    : JsonStateMachine<SettingsState, SettingsCommand, SettingsResult>(SettingsJson.Default.Options)
{
    /// <summary>All values fit into one command, and with the history into one frame, even if JSON escapes every character.</summary>
    public const int MaxTotalLength = 128 << 10, MaxHistoryLength = 256 << 10;

    /// <summary>Limits the time that one change takes in <c>Apply</c>, and in the binders of all processes.</summary>
    public const int MaxKeys = 4_096;

    public const int MaxRevisions = 100, MaxRejections = 20, MaxProcessesPerRejection = 5;

    /// <summary>What the JSON of a key in the history needs beyond its text, in escaped characters.</summary>
    private const int OverheadPerKey = 5;

    /// <summary>A section with a mistake loses its history only when it takes this many times the room of any other.</summary>
    private const int RejectedSectionFactor = 20;

    public static readonly SettingsStateMachine Instance = new();

    public override SettingsState InitialState => SettingsState.Empty;

    /// <summary>Whether a report would change the state. Each change of it goes to all processes.</summary>
    public static bool IsNew(SettingsState state, SettingsCommand.Reject report)
    {
        var section = SettingsKeys.GetTopSection(report.Key);
        if (state.History.Exists(change => change.Number > report.Revision && change.Touches(section))) return false;

        return FindRejection(state, report) is { Processes: var known }
            ? known.Count < MaxProcessesPerRejection && !known.Contains(ForeignNames.Clean(report.Process))
            : state.Rejections.Count < MaxRejections;
    }

    public override (SettingsState State, SettingsResult Result) Apply(SettingsState state, SettingsCommand command, ApplyContext context)
    {
        return command switch
        {
            SettingsCommand.Change change => Change(state, change, context),
            SettingsCommand.Undo undo => Undo(state, undo, context),
            SettingsCommand.Reject report => Reject(state, report),
            _ => throw Unreachable.Case(command),
        };
    }

    /// <summary>Removes all settings from a clone, as one change that can be undone.</summary>
    /// <remarks>They would override the files of the clone, and could lead it to the databases of the original.</remarks>
    public override SettingsState ApplyRestore(SettingsState state, bool isClone, ApplyContext context)
    {
        if (!isClone) return state;

        var (emptied, _) = Commit(state, state.Values.Clear(), author: "restore as a clone", state.Revision, context);
        return emptied with { CloneRevision = emptied.Revision };
    }

    private static (SettingsState, SettingsResult) Change(SettingsState state, SettingsCommand.Change change, ApplyContext context)
    {
        var problems = change.Conditions.Concat(change.Writes).Select(SettingsKeys.FindProblem);
        if (problems.FirstOrDefault(found => found is not null) is { } problem) return (state, new(SettingsOutcome.Invalid, problem));
        if (change.Conditions.Find(expected => state.Values.GetValueOrDefault(expected.Key) != expected.Value) is { } failed)
            return (state, new(SettingsOutcome.ConditionFailed, $"'{failed.Key}' does not have the expected value: nothing was changed"));

        return Commit(state, Write(state.Values, change.Writes), change.Author, change.CheckedRevision, context);
    }

    /// <remarks>It begins with the last write, so that any number of removals needs only one pass over the keys.</remarks>
    private static SettingValues Write(SettingValues values, ImmutableList<Setting> writes)
    {
        var removed = new System.Collections.Generic.HashSet<string>(SettingsKeys.Comparer);
        var written = new Dictionary<string, string>(SettingsKeys.Comparer);
        foreach (var (key, value) in writes.Reverse())
        {
            if (value is null) removed.Add(key);
            else if (!IsRemoved(key)) written.TryAdd(key, value);
        }

        return values.RemoveRange(values.Keys.Where(IsRemoved)).SetItems(written);

        bool IsRemoved(string key) => removed.Count > 0 && SettingsKeys.GetPath(key).Any(removed.Contains);
    }

    private static (SettingsState, SettingsResult) Undo(SettingsState state, SettingsCommand.Undo undo, ApplyContext context)
    {
        var (change, before, after) = state.WalkBack().FirstOrDefault(step => step.Change.Number == undo.Revision);
        if (change is null) return Refuse($"The history has no revision {undo.Revision}: name one that it shows");
        if (change.IsPartial) return Refuse($"The history has only a part of revision {undo.Revision}: set its keys instead");
        if (FindLaterChange(change, before, after, state.Values) is { } later)
            return Refuse($"'{later}' was changed again after revision {undo.Revision}: undo that change first, or set the key");

        return Commit(state, SettingsState.Overwrite(state.Values, change.Replaced), undo.Author, undo.CheckedRevision, context);

        (SettingsState, SettingsResult) Refuse(FormattableString reason) =>
            (state, new(SettingsOutcome.ConditionFailed, FormattableString.Invariant(reason)));
    }

    /// <summary>Returns a key that has changed again. A replaced section counts as one value, or an undo would mix two lists.</summary>
    private static string? FindLaterChange(SettingsRevision change, SettingValues before, SettingValues after, SettingValues current)
    {
        var keys = change.Replaced.Select(old => old.Key).ToHashSet(SettingsKeys.Comparer);
        var sections = keys.SelectMany(SettingsKeys.GetPath).Where(IsReplaced).ToHashSet(SettingsKeys.Comparer);
        return SettingsState.FindChangedKeys(after, current)
            .Find(key => keys.Contains(key) || sections.Overlaps(SettingsKeys.GetPath(key)));

        bool IsReplaced(string section) =>
            new[] { before, after, current }.Any(values => values.ContainsKey(SettingsKeys.CreateReplaceMark(section)));
    }

    private static (SettingsState, SettingsResult) Commit(
        SettingsState state, SettingValues values, string author, long checkedRevision, ApplyContext context)
    {
        if (values.Count > MaxKeys)
            return (state, new(SettingsOutcome.Invalid, TextFormat.Invariant(
                $"There would be {values.Count} settings, but the limit is {MaxKeys}: keep larger data in a state machine")));

        var length = values.Sum(setting => setting.Key.Length + setting.Value.Length);
        if (length > MaxTotalLength)
            return (state, new(SettingsOutcome.Invalid, TextFormat.Invariant(
                $"All settings would have {length} characters, but the limit is {MaxTotalLength}: keep larger data in a state machine")));

        var keys = SettingsState.FindChangedKeys(state.Values, values);
        if (keys is []) return (state, new(SettingsOutcome.Applied));

        var replaced = keys.Select(key => new Setting(key, state.Values.GetValueOrDefault(key)));
        var change = new SettingsRevision(state.Revision + 1, context.WallClock, ForeignNames.Clean(author), [.. replaced]);
        var sections = change.GetTopSections().ToHashSet(SettingsKeys.Comparer);
        if (state.History.Exists(other => other.Number > checkedRevision && sections.Overlaps(other.GetTopSections())))
            return (state, new(SettingsOutcome.Outdated));

        var rejected = state.Rejections.ConvertAll(rejection => SettingsKeys.GetTopSection(rejection.Key));
        var changed = state with
        {
            Revision = change.Number,
            Values = values,
            History = Shorten(state.History, room: MaxHistoryLength - Measure(change), rejected).Add(change),
            Rejections = state.Rejections.RemoveAll(rejection => sections.Contains(SettingsKeys.GetTopSection(rejection.Key))),
        };
        return (changed, new(SettingsOutcome.Applied));
    }

    /// <summary>Makes room for a change. The largest section loses its oldest one, so a busy section does not erase the others.</summary>
    /// <param name="rejected">The top sections with a mistake. Their history has the last valid values of some options.</param>
    private static ImmutableList<SettingsRevision> Shorten(ImmutableList<SettingsRevision> history, int room, IEnumerable<string> rejected)
    {
        while (history.Count >= MaxRevisions || (!history.IsEmpty && history.Sum(Measure) > room))
        {
            Func<SettingsRevision, int> getWeight = history.Count >= MaxRevisions ? _ => 1 : Measure;
            var largest = history.Select(change => (Change: change, Weight: getWeight(change)))
                .SelectMany(entry => entry.Change.GetTopSections(), (entry, section) => (Section: section, entry.Weight))
                .GroupBy(entry => entry.Section, SettingsKeys.Comparer)
                .MaxBy(section => section.Sum(entry => entry.Weight) * (IsRejected(section.Key) ? 1 : RejectedSectionFactor))!.Key;
            var kept = rejected.Except([largest], SettingsKeys.Comparer).ToList();
            history = Forget(history, history.FindIndex(change => change.Touches(largest)), kept);
        }

        return history;

        bool IsRejected(string section) => rejected.Contains(section, SettingsKeys.Comparer);
    }

    /// <summary>Forgets a change, except in the kept sections. If its other sections have older changes, one of those goes first.</summary>
    private static ImmutableList<SettingsRevision> Forget(ImmutableList<SettingsRevision> history, int index, List<string> kept)
    {
        var change = history[index];
        var sections = change.GetTopSections().Except(kept, SettingsKeys.Comparer).ToHashSet(SettingsKeys.Comparer);
        var first = history.FindIndex(other => sections.Overlaps(other.GetTopSections()));
        if (first < index) return Forget(history, first, kept);

        var rest = change.Replaced.RemoveAll(old => sections.Contains(SettingsKeys.GetTopSection(old.Key)));
        return rest.IsEmpty ? history.RemoveAt(index) : history.SetItem(index, change with { Replaced = rest, IsPartial = true });
    }

    private static int Measure(SettingsRevision change) =>
        change.Replaced.Sum(old => OverheadPerKey + old.Key.Length + (old.Value?.Length ?? 0));

    private static (SettingsState, SettingsResult) Reject(SettingsState state, SettingsCommand.Reject report)
    {
        if (SettingsKeys.FindProblem(new(report.Key, Value: null)) is { } problem) return (state, new(SettingsOutcome.Invalid, problem));
        if (!IsNew(state, report)) return (state, new(SettingsOutcome.Applied));

        var known = FindRejection(state, report);
        var others = known is null ? state.Rejections : state.Rejections.Remove(known);
        var rejection = known ?? new(ForeignNames.Clean(report.Options), report.Key, Processes: []);
        var extended = rejection with { Processes = rejection.Processes.Add(ForeignNames.Clean(report.Process)) };
        return (state with { Rejections = others.Add(extended) }, new(SettingsOutcome.Applied));
    }

    private static SettingsRejection? FindRejection(SettingsState state, SettingsCommand.Reject report) => state.Rejections.Find(known =>
        known.Options == ForeignNames.Clean(report.Options) && SettingsKeys.Comparer.Equals(known.Key, report.Key));
}

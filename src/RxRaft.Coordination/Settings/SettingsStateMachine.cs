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

    public const int MaxRevisions = 100, MaxRejectionsPerChange = 3;

    /// <summary>A client that may only read can report and withdraw. This limits how much it can write to the log that way.</summary>
    private const int MaxReportsPerChange = 30;

    /// <summary>What one client name can take of the two limits above. The rest stays for the true reports of the others.</summary>
    private const int MaxRejectionsPerClient = 2, MaxReportsPerClient = 20;

    /// <summary>What the JSON of a key in the history needs beyond its text, in escaped characters.</summary>
    private const int OverheadPerKey = 5;

    public static readonly SettingsStateMachine Instance = new();

    public override SettingsState InitialState => SettingsState.Empty;

    /// <summary>Whether a report would be recorded for a change.</summary>
    public static bool TakesReport(SettingsRevision change, SettingsRejection report)
    {
        if (change.Rejections.Exists(known => (known.Cause, known.Options) == (report.Cause, report.Options))) return false;
        if (change.Rejections.Count >= MaxRejectionsPerChange || change.Reporters.Count >= MaxReportsPerChange) return false;

        return report.Client is ""
            || (change.Rejections.Count(known => known.Client == report.Client) < MaxRejectionsPerClient
                && change.Reporters.Count(client => client == report.Client) < MaxReportsPerClient);
    }

    public override (SettingsState State, SettingsResult Result) Apply(SettingsState state, SettingsCommand command, ApplyContext context)
    {
        return command switch
        {
            SettingsCommand.Change change => Change(state, change, context),
            SettingsCommand.Undo undo => Undo(state, undo, context),
            SettingsCommand.Reject reject => Reject(state, reject),
            SettingsCommand.Withdraw withdraw => Withdraw(state, withdraw),
            _ => throw Unreachable.Case(command),
        };
    }

    /// <summary>Removes all settings from a clone, as one change that can be undone.</summary>
    /// <remarks>They would override the files of the clone, and could lead it to the databases of the original.</remarks>
    public override SettingsState ApplyRestore(SettingsState state, bool isClone, ApplyContext context)
    {
        if (!isClone) return state;

        // A starting process would skip a rejected removal, and so get a value of the original.
        var unreported = state with { History = state.History.ConvertAll(change => change with { Rejections = [] }) };
        return Commit(unreported, state.Values.Clear(), author: "restore as a clone", state.Revision, context).State;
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

    private static (SettingsState State, SettingsResult Result) Commit(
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

        var history = Shorten(state, room: MaxHistoryLength - Measure(change)).Add(change);
        return (state with { Revision = change.Number, Values = values, History = history }, new(SettingsOutcome.Applied));
    }

    /// <summary>Forgets the oldest changes to make room for one. Rejected ones go last, because starting processes skip them.</summary>
    private static ImmutableList<SettingsRevision> Shorten(SettingsState state, int room)
    {
        var (history, rejected) = (state.History, state.FindRejectedRevisions());
        while (history.Count >= MaxRevisions || (!history.IsEmpty && history.Sum(Measure) > room))
            history = history.RemoveAt(Math.Max(0, history.FindIndex(change => !rejected.Contains(change.Number))));
        return history;
    }

    private static int Measure(SettingsRevision change) =>
        change.Replaced.Sum(old => OverheadPerKey + old.Key.Length + (old.Value?.Length ?? 0));

    private static (SettingsState, SettingsResult) Reject(SettingsState state, SettingsCommand.Reject reject)
    {
        var (process, options, key, cause, client) = reject.Report;
        if (SettingsKeys.FindProblem(new(key, Value: null)) is { } problem) return (state, new(SettingsOutcome.Invalid, problem));

        var report = new SettingsRejection(
            ForeignNames.Clean(process), ForeignNames.Clean(options), key, cause, ForeignNames.Clean(client));
        return Update(state, reject.Revisions, change => TakesReport(change, report)
            ? change with { Rejections = change.Rejections.Add(report), Reporters = change.Reporters.Add(report.Client) }
            : change);
    }

    private static (SettingsState, SettingsResult) Withdraw(SettingsState state, SettingsCommand.Withdraw withdraw) =>
        Update(state, withdraw.Revisions, change =>
            change with { Rejections = change.Rejections.RemoveAll(report => report.Process == ForeignNames.Clean(withdraw.Process)) });

    /// <returns>The same state if no change differs.</returns>
    private static (SettingsState, SettingsResult) Update(
        SettingsState state, ImmutableList<long> revisions, Func<SettingsRevision, SettingsRevision> update)
    {
        var wanted = revisions.ToHashSet();
        var history = state.History.ConvertAll(change => wanted.Contains(change.Number) ? update(change) : change);
        return (history.SequenceEqual(state.History) ? state : state with { History = history }, new(SettingsOutcome.Applied));
    }
}

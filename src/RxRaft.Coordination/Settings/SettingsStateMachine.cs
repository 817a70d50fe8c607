using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Coordination;

/// <summary>A replicated dictionary with compare-and-set, and a bounded history.</summary>
/// <param name="answer">Answers the calls of remote clients.</param>
internal sealed class SettingsStateMachine(StateCall<SettingsState>? answer = null)
    : RaftStateMachine<SettingsState>(SettingsJson.Default.Options)
{
    /// <summary>All values fit into one command, and with the history into one frame, even if JSON escapes every character.</summary>
    public const int MaxTotalLength = 128 << 10, MaxHistoryLength = 256 << 10;

    /// <summary>Limits the time that one change takes in <c>Apply</c>, and in the binders of all processes.</summary>
    public const int MaxKeys = 4_096;

    public const int MaxRevisions = 100;

    /// <summary>What the JSON of a key in the history needs beyond its text, in escaped characters.</summary>
    private const int OverheadPerKey = 5;

    public static readonly SettingsStateMachine Instance = new();

    public static readonly RaftQuery<SettingsState, long> Revision = new("revision", state => state.Revision);

    /// <summary>For a stale read, which needs a query.</summary>
    public static readonly RaftQuery<SettingsState, SettingsState> State = new("state", state => state);

    /// <summary>The values without their history. They travel as a state, whose serializer keeps the comparer of the keys.</summary>
    public static readonly RaftQuery<SettingsState, SettingsState> Values =
        new RaftQuery<SettingsState, SettingsState>("values", state => SettingsState.Empty with { Values = state.Values })
        {
            ResultSerializer = Instance.StateSerializer,
        }.ChangedBy<SettingsCommand.Change>().ChangedBy<SettingsCommand.Undo>();

    public override string Name => "settings";

    public override SettingsState InitialState => SettingsState.Empty;

    internal override CommandAdmission<SettingsState> Admit => (command, client) => Right<ICommand<SettingsState>>(Sign(command, client));

    internal override StateCall<SettingsState>? Answer => answer;

    /// <summary>Returns the history, newest first.</summary>
    public static List<SettingsHistoryEntry> DescribeHistory(SettingsState state) =>
    [
        .. from step in state.WalkBack()
           let change = step.Change
           let keys = change.Replaced.ConvertAll(old => new ChangedSetting(old.Key, old.Value, step.After.GetValueOrDefault(old.Key)))
           select new SettingsHistoryEntry(change.Number, change.Date, change.Author, keys, change.Rejection),
    ];

    /// <summary>Puts the name from a client's certificate before what the client says of itself.</summary>
    public static SettingsCommand Sign(ICommand<SettingsState> command, ClientAccess client)
    {
        var unsigned = (SettingsCommand)command;
        return client.Name is null ? unsigned : unsigned switch
        {
            SettingsCommand.Change change => change with { Author = Prefix(change.Author) },
            SettingsCommand.Undo undo => undo with { Author = Prefix(undo.Author) },
            SettingsCommand.Reject reject => reject with { Report = reject.Report with { Process = Prefix(reject.Report.Process) } },
        };

        string Prefix(string claimed) => $"{client.Name} ({claimed})";
    }

    public static (SettingsState State, SettingsResult Result) ApplyCommand(
        SettingsState state, SettingsCommand command, ApplyContext context) => command switch
        {
            SettingsCommand.Change change => Change(state, change, context),
            SettingsCommand.Undo undo => Undo(state, undo, context),
            SettingsCommand.Reject reject => Reject(state, reject),
        };

    // All commands pass a shortage: the state has a limit of its own, and a setting may be the remedy.
    public override bool FreesMemory(ICommand<SettingsState> command) => true;

    public override IEnumerable<StateTable> Describe(SettingsState state, DateTimeOffset now) =>
        [new("values", ["key", "value"], state.Values.Select(pair => new[] { pair.Key, pair.Value }))];

    /// <summary>Removes all settings from a clone, as one change that can be undone.</summary>
    /// <remarks>They would override the files of the clone, and could lead it to the databases of the original.</remarks>
    public override SettingsState ApplyRestore(SettingsState state, bool isClone, ApplyContext context) =>
        isClone ? Commit(state, state.Values.Clear(), author: "restore as a clone", state.Revision, context).State : state;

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

        var history = Shorten(state.History, room: MaxHistoryLength - Measure(change)).Add(change);
        return (new(change.Number, values) { History = history }, new(SettingsOutcome.Applied, Revision: change.Number));
    }

    /// <summary>Forgets the oldest changes to make room for one.</summary>
    private static ImmutableList<SettingsRevision> Shorten(ImmutableList<SettingsRevision> history, int room)
    {
        while (history.Count >= MaxRevisions || (!history.IsEmpty && history.Sum(Measure) > room)) history = history.RemoveAt(0);
        return history;
    }

    private static int Measure(SettingsRevision change) =>
        change.Replaced.Sum(old => OverheadPerKey + old.Key.Length + (old.Value?.Length ?? 0));

    /// <summary>Keeps the first report that blames a change, or else the first report.</summary>
    /// <returns>The same state if the report is not kept.</returns>
    private static (SettingsState, SettingsResult) Reject(SettingsState state, SettingsCommand.Reject reject)
    {
        var (process, options, key, isCausedByChange) = reject.Report;
        if (SettingsKeys.FindProblem(new(key, Value: null)) is { } problem) return (state, new(SettingsOutcome.Invalid, problem));

        var change = state.History.Find(one => one.Number == reject.Revision);
        var isNews = change?.Rejection is not { } known || (isCausedByChange && !known.IsCausedByChange);
        if (change is null || !isNews) return (state, new(SettingsOutcome.Applied));

        var report = new RejectionReport(ForeignNames.Clean(process), ForeignNames.Clean(options), key, isCausedByChange);
        return (state with { History = state.History.Replace(change, change with { Rejection = report }) }, new(SettingsOutcome.Applied));
    }
}

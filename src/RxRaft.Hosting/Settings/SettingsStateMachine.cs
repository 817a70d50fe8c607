using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>A replicated dictionary with compare-and-set, and a bounded history.</summary>
internal sealed class SettingsStateMachine : JsonStateMachine<SettingsState, SettingsCommand, SettingsResult>
{
    /// <summary>Holds for the values, and again for the history. Both fit into one frame even if JSON escapes every character.</summary>
    public const int MaxTotalLength = 256 << 10;

    public const int MaxRevisions = 100, MaxRejections = 20, MaxProcessesPerRejection = 5;

    /// <summary>What the JSON of a key in the history needs beyond its text, in escaped characters.</summary>
    private const int OverheadPerKey = 5;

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

    private static (SettingsState, SettingsResult) Change(SettingsState state, SettingsCommand.Change change, ApplyContext context)
    {
        var problems = change.Conditions.Concat(change.Writes).Select(SettingsKeys.FindProblem);
        if (problems.FirstOrDefault(found => found is not null) is { } problem) return (state, new(SettingsOutcome.Invalid, problem));
        if (change.Conditions.Find(expected => state.Values.GetValueOrDefault(expected.Key) != expected.Value) is { } failed)
            return (state, new(SettingsOutcome.ConditionFailed, $"'{failed.Key}' does not have the expected value: nothing was changed"));

        return Commit(state, change.Writes.Aggregate(state.Values, Write), change.Author, context);
    }

    private static SettingValues Write(SettingValues values, Setting write) => write.Value is null
        ? values.RemoveRange(values.Keys.Where(key => SettingsKeys.IsInSection(key, write.Key)))
        : values.SetItem(write.Key, write.Value);

    private static (SettingsState, SettingsResult) Undo(SettingsState state, SettingsCommand.Undo undo, ApplyContext context)
    {
        var (change, _, after) = state.WalkBack().FirstOrDefault(step => step.Change.Number == undo.Revision);
        if (change is null) return Refuse($"The history has no revision {undo.Revision}: name one that it shows");
        if (change.Replaced.Find(old => state.Values.GetValueOrDefault(old.Key) != after.GetValueOrDefault(old.Key)) is { } later)
            return Refuse($"'{later.Key}' was changed again after revision {undo.Revision}: undo that change first, or set the key");

        return Commit(state, SettingsState.Overwrite(state.Values, change.Replaced), undo.Author, context);

        (SettingsState, SettingsResult) Refuse(FormattableString reason) =>
            (state, new(SettingsOutcome.ConditionFailed, FormattableString.Invariant(reason)));
    }

    private static (SettingsState, SettingsResult) Commit(SettingsState state, SettingValues values, string author, ApplyContext context)
    {
        var length = values.Sum(setting => setting.Key.Length + setting.Value.Length);
        if (length > MaxTotalLength)
            return (state, new(SettingsOutcome.Invalid, TextFormat.Invariant(
                $"All settings would have {length} characters, but the limit is {MaxTotalLength}: keep larger data in a state machine")));

        var keys = SettingsState.FindChangedKeys(state.Values, values);
        if (keys is []) return (state, new(SettingsOutcome.Applied));

        var replaced = keys.Select(key => new Setting(key, state.Values.GetValueOrDefault(key)));
        var change = new SettingsRevision(state.Revision + 1, context.WallClock, ForeignNames.Clean(author), [.. replaced]);
        var changed = new SettingsState(change.Number, values)
        {
            History = Shorten(state.History.Add(change)),
            Rejections = state.Rejections.RemoveAll(rejection => change.Touches(SettingsKeys.GetTopSection(rejection.Key))),
        };
        return (changed, new(SettingsOutcome.Applied));
    }

    /// <summary>Forgets old changes of the section that takes the most room, so that a busy section does not erase the others.</summary>
    /// <remarks>The history has the last valid values of options, so a mistake must stay in it until it is corrected.</remarks>
    private static ImmutableList<SettingsRevision> Shorten(ImmutableList<SettingsRevision> history)
    {
        while (history.Count > MaxRevisions || history.Sum(Measure) > MaxTotalLength)
        {
            Func<SettingsRevision, int> getWeight = history.Count > MaxRevisions ? _ => 1 : Measure;
            var largest = history.SelectMany(GetSections, (change, section) => (Section: section, Weight: getWeight(change)))
                .GroupBy(entry => entry.Section, SettingsKeys.Comparer).MaxBy(section => section.Sum(entry => entry.Weight))!.Key;
            history = history.RemoveAt(FindFirstToForget(history, history.FindIndex(change => change.Touches(largest))));
        }

        return history;
    }

    /// <summary>A change of several sections can go only after the older changes of all of them.</summary>
    private static int FindFirstToForget(ImmutableList<SettingsRevision> history, int index)
    {
        var sections = GetSections(history[index]).ToList();
        var first = history.FindIndex(change => sections.Exists(change.Touches));
        return first == index ? index : FindFirstToForget(history, first);
    }

    private static IEnumerable<string> GetSections(SettingsRevision change) =>
        change.Replaced.Select(old => SettingsKeys.GetTopSection(old.Key)).Distinct(SettingsKeys.Comparer);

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

using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The part with the settings, and its queries.</summary>
internal static class SettingsPart
{
    public const string Name = "settings";

    public static readonly RaftQuery<SettingsState, long> Revision = new("revision", state => state.Revision);

    /// <summary>For a stale read, which needs a query.</summary>
    public static readonly RaftQuery<SettingsState, SettingsState> State = new("state", state => state);

    /// <summary>The values without their history. They travel as a state, whose serializer keeps the comparer of the keys.</summary>
    public static readonly RaftQuery<SettingsState, SettingsState> Values =
        new RaftQuery<SettingsState, SettingsState>("values", state => SettingsState.Empty with { Values = state.Values })
        {
            ResultSerializer = SettingsStateMachine.Instance.StateSerializer,
        }.ChangedBy<SettingsCommand.Change>().ChangedBy<SettingsCommand.Undo>();

    public static RaftPart<SettingsState, SettingsCommand, SettingsResult> Create(SettingsValidator validator) =>
        new(Name, SettingsStateMachine.Instance, Revision, State, Values, CreateCheck(validator))
        {
            Describe = (state, _) => Describe(state),
            Admit = (command, client) => client.Name is { } name ? Sign(command, name) : command,
        };

    /// <summary>Says why the options of the process that runs it reject a command; empty if they accept it.</summary>
    public static RaftQuery<SettingsState, SettingsCommand, string> CreateCheck(SettingsValidator validator) =>
        new("check", (state, command) => validator.FindProblem(state, command) ?? "");

    /// <summary>Returns the history, newest first.</summary>
    public static List<SettingsHistoryEntry> DescribeHistory(SettingsState state) =>
    [
        .. from step in state.WalkBack()
           let changes = step.Change.Replaced
               .ConvertAll(old => new ChangedSetting(old.Key, old.Value, step.After.GetValueOrDefault(old.Key)))
           select new SettingsHistoryEntry(step.Change.Number, step.Change.Date, step.Change.Author, changes),
    ];

    /// <summary>Puts the name from a client's certificate before the author that the client claims.</summary>
    private static SettingsCommand Sign(SettingsCommand command, string client) => command switch
    {
        SettingsCommand.Change change => change with { Author = $"{client} ({change.Author})" },
        SettingsCommand.Undo undo => undo with { Author = $"{client} ({undo.Author})" },
        SettingsCommand.Reject reject => reject,
        _ => throw Unreachable.Case(command),
    };

    private static IEnumerable<PartTable> Describe(SettingsState state)
    {
        yield return new("values", ["key", "value"], state.Values.Select(pair => new[] { pair.Key, pair.Value }));
        if (state.Rejections.IsEmpty) yield break;

        var rows = state.Rejections.Select(rejection => new[] { rejection.Key, rejection.Options, string.Join(", ", rejection.Processes) });
        yield return new("rejected values", ["key", "options", "first processes"], rows);
    }
}

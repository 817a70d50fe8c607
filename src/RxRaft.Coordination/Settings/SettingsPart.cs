using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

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

    /// <param name="answer">Answers the calls of remote clients.</param>
    public static RaftPart<SettingsState, SettingsCommand, SettingsResult> Create(PartCall<SettingsState> answer) =>
        new(Name, SettingsStateMachine.Instance, Revision, State, Values)
        {
            Describe = (state, _) => [new("values", ["key", "value"], state.Values.Select(pair => new[] { pair.Key, pair.Value }))],
            Admit = (command, client) => Sign(command, client),
            Answer = answer,
        };

    /// <summary>Returns the history, newest first.</summary>
    public static List<SettingsHistoryEntry> DescribeHistory(SettingsState state) =>
    [
        .. from step in state.WalkBack()
           let change = step.Change
           let keys = change.Replaced.ConvertAll(old => new ChangedSetting(old.Key, old.Value, step.After.GetValueOrDefault(old.Key)))
           select new SettingsHistoryEntry(change.Number, change.Date, change.Author, keys, change.Rejection),
    ];

    /// <summary>Puts the name from a client's certificate before what the client says of itself.</summary>
    public static SettingsCommand Sign(SettingsCommand command, ClientAccess client)
    {
        return client.Name is null ? command : command switch
        {
            SettingsCommand.Change change => change with { Author = Prefix(change.Author) },
            SettingsCommand.Undo undo => undo with { Author = Prefix(undo.Author) },
            SettingsCommand.Reject reject => reject with { Report = reject.Report with { Process = Prefix(reject.Report.Process) } },
            _ => throw Unreachable.Case(command),
        };

        string Prefix(string claimed) => $"{client.Name} ({claimed})";
    }
}

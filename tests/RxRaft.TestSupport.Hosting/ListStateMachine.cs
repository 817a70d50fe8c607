using System.Buffers;
using System.Text;
using LanguageExt;
using static LanguageExt.Prelude;

namespace RxRaft.TestSupport;

/// <summary>A state machine that keeps all commands in a list. The result of a command is the new length of the list.</summary>
public sealed class ListStateMachine : PlainStateMachine<Arr<string>, string, int>
{
    public static readonly ListStateMachine Instance = new();

    /// <summary>Commands that cannot be applied for lack of memory, serialized or deserialized.</summary>
    public const string InapplicableCommand = "unapplicable", UnserializableCommand = "unwritable", UndeserializableCommand = "unreadable";

    /// <summary>Stands for a bug in RxRaft itself, which halts the node.</summary>
    public const string HaltingCommand = "halting";

    /// <summary>A state that contains this command cannot be written into a snapshot.</summary>
    public const string CommandThatPreventsSnapshots = "unkeepable";

    /// <summary>Whether this is a later version of the state machine, which can apply every command.</summary>
    public bool AppliesAllCommands { get; init; }

    /// <summary>Whether the state machine cannot read its own snapshots.</summary>
    public bool CannotReadSnapshots { get; init; }

    public Arr<string> First { get; init; } = [];

    public override Arr<string> InitialState => First;

    public override ISerializer<Arr<string>> StateFormat => new TextSerializer<Arr<string>>(
        state => state.Contains(CommandThatPreventsSnapshots) ? throw new InvalidOperationException(
            CommandThatPreventsSnapshots) : string.Join('\n', state),
        text => text.Length == 0 ? []
            : CannotReadSnapshots ? throw new InvalidOperationException("unreadable snapshot")
            : toArray(text.Split('\n')));

    public override ISerializer<string> CommandFormat => CommandText;

    public ISerializer<string> CommandText { get; init; } = new TextSerializer<string>(
        command => command == UnserializableCommand ? throw new InvalidOperationException(UnserializableCommand) : command,
        text => text == UndeserializableCommand ? throw new InvalidOperationException(UndeserializableCommand) : text);

    public override ISerializer<int> ResultFormat { get; } = new TextSerializer<int>(
        result => result.ToString(System.Globalization.CultureInfo.InvariantCulture),
        text => int.Parse(text, System.Globalization.CultureInfo.InvariantCulture));

    public override (Arr<string> State, int Result) Apply(Arr<string> state, string command, ApplyContext context) =>
        command == InapplicableCommand && !AppliesAllCommands
        ? throw new InsufficientMemoryException(InapplicableCommand)
        : command == HaltingCommand ? throw new InvariantViolationException(HaltingCommand)
        : (state.Add(command), state.Count + 1);

    private sealed class TextSerializer<T>(Func<T, string> format, Func<string, T> parse) : ISerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> writer) => writer.Write(Encoding.UTF8.GetBytes(format(value)));

        public T Deserialize(ReadOnlyMemory<byte> bytes) => parse(Encoding.UTF8.GetString(bytes.Span));
    }
}

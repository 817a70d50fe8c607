using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>A replicated state machine with typed commands: each <see cref="ICommand{TState, TResult}"/> has its own result.</summary>
/// <typeparam name="TState">The state: an immutable record of your own. Its type decides which commands belong to it.</typeparam>
/// <remarks>
/// Services use it through <c>IRaftClient&lt;TState&gt;</c>. Where an API asks for the types of commands and results, they are
/// <see cref="ICommand{TState}"/> and <see cref="RaftResult"/>. All rules of the base class hold.
/// </remarks>
public abstract class JsonStateMachine<TState>
    : JsonStateMachine<TState, ICommand<TState>, RaftResult>, IStateMachine<TState, ICommand<TState>, RaftResult>
{
    private readonly CommandTable<TState> commands;

    /// <summary>Finds the commands, and creates the serializers.</summary>
    /// <param name="options">Also for queries and filters. By default <see cref="JsonSerializerOptions.Default"/>.</param>
    /// <param name="commandTypes">
    /// The commands; other types among them are skipped. By default all that are in the assembly of the state machine or of its state.
    /// </param>
    /// <exception cref="InvalidOperationException">There is no command, one has no name, or two have the same.</exception>
    protected JsonStateMachine(JsonSerializerOptions? options = null, IEnumerable<Type>? commandTypes = null)
        : base(
            commandTypes is null ? options : new(StateJson.Freeze(options)),    // a copy, since other instances may have other commands
            machine => new CommandTable<TState>(machine, commandTypes ?? FindTypes(machine)).Converters) =>
        commands = CommandTable<TState>.Find(this)!;

    /// <summary>Calls the command's own <c>Apply</c>. An override can add logic for all commands, but must keep the result.</summary>
    /// <inheritdoc path="/*[not(self::summary)]"/>
    public override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        ArgumentNullException.ThrowIfNull(command);
        return commands[command.GetType()].Apply(state, command, context);
    }

    // An override of GetFeatureLevel for one new member must not hide the levels that the commands declare.
    int IStateMachine<TState, ICommand<TState>, RaftResult>.GetFeatureLevel(ICommand<TState> command) => GetHighestLevel(command);

    bool IStateMachine<TState, ICommand<TState>, RaftResult>.FreesMemory(ICommand<TState> command) =>
        commands[command.GetType()].FreesMemory || FreesMemory(command);

    private int GetHighestLevel(ICommand<TState> command)
    {
        var kind = commands[command.GetType()];
        var level = Math.Max(kind.FeatureLevel, GetFeatureLevel(command));
        return kind.MayContainCommands ? FindCommandsIn(command).Select(GetHighestLevel).Append(level).Max() : level;
    }

    private static IEnumerable<ICommand<TState>> FindCommandsIn(object value)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();        // a cycle must not end the process
        var shape = ValueShape.For(value.GetType());
        var parts = shape.Members.Select(member => member.Read(value)).Concat(shape.GetItems?.Invoke(value).Cast<object?>() ?? []);
        return parts.OfType<object>().SelectMany(part => part is ICommand<TState> command ? [command] : FindCommandsIn(part));
    }

    private static IEnumerable<Type> FindTypes(Type machine) =>
        StateMachineOptions.FindAssemblies(machine, typeof(TState)).SelectMany(DeclaredPart.GetTypes);
}

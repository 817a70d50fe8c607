using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Text.Json;

namespace RxRaft;

/// <summary>The commands of one state machine, by their classes and by their stored names. Thread-safe.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal sealed class CommandTable<TState>
{
    private readonly Type machine;
    private readonly Dictionary<Type, CommandKind<TState>> byType = [];
    private readonly Dictionary<string, CommandKind<TState>> byName = [];

    /// <param name="machine">The class of the state machine.</param>
    /// <param name="types">Those that are not commands for the state are skipped.</param>
    /// <exception cref="InvalidOperationException">There is no command, or one is declared wrongly.</exception>
    public CommandTable(Type machine, IEnumerable<Type> types)
    {
        this.machine = machine;
        var problems = new List<string>();
        foreach (var type in types.Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(ICommand<TState>))).Distinct())
            if (TryAdd(type) is { } problem) problems.Add(problem);

        if (problems.Count > 0)
            throw new InvalidOperationException($"{machine.Name} cannot use its commands: {string.Join("; ", problems)}");
        if (byType.Count == 0) throw new InvalidOperationException($"{machine.Name} has no {Contract}: {Remedy}");
    }

    public IEnumerable<CommandKind<TState>> Kinds => byType.Values;

    private static string Contract => $"ICommand<{TypeNotKeptException.FormatName(typeof(TState))}, TResult>";

    private static string Remedy => "declare each command in the assembly of the state machine or of its state, "
        + "or pass the types of all commands to the constructor of RaftStateMachine";

    /// <exception cref="ArgumentException">The state machine does not have this command.</exception>
    public CommandKind<TState> this[Type command] => byType.TryGetValue(command, out var kind) ? kind : throw CreateUnknown(command);

    /// <exception cref="JsonException">The state machine has no command with this stored name.</exception>
    public CommandKind<TState> this[string name] => byName.GetValueOrDefault(name) ?? throw LoggableMessages.Mark(new JsonException(
        $"{machine.Name} has no command '{name}'. If it is new, upgrade this program. A stored name must never change. "
        + "If the command is for another state machine, give that one the same Name at all nodes and clients"));

    public ArgumentException CreateUnknown(Type command) =>
        LoggableMessages.Mark(new ArgumentException($"{machine.Name} does not know the command {command.Name}: {Remedy}"));

    /// <returns>Why the type cannot be a command, with the remedy; null if it was added.</returns>
    private string? TryAdd(Type type)
    {
        var contracts = type.GetInterfaces()
            .Where(parent => ValueShape.IsOneOf(parent, typeof(ICommand<,>)) && parent.GenericTypeArguments[0] == typeof(TState));
        if (contracts.ToList() is not [var contract]) return $"{type.Name} needs exactly one type of result: implement {Contract} once";
        if (LanguageTypes.IsFSharpUnion(type) || (type.BaseType is { } union && LanguageTypes.IsFSharpUnion(union)))
            return $"{type.Name} is an F# union or one of its cases: make the command a record, which may contain the union";
        if (type.ContainsGenericParameters) return $"{type.Name} is generic: make it abstract, and derive a command for each type argument";
        if (type.GetCustomAttribute<RaftCommandAttribute>() is not { Name.Length: > 0 } declaration)
            return $"{type.Name} has no stored name: add [RaftCommand(\"{JsonNamingPolicy.KebabCaseLower.ConvertName(type.Name)}\")] to it";
        if (byName.TryGetValue(declaration.Name, out var other))
            return $"{other.Type} and {type} both have the name '{declaration.Name}': change [RaftCommand] on the newer one";

        Type[] arguments = [typeof(TState), type, contract.GenericTypeArguments[1]];
        var kind = (CommandKind<TState>)KeptTypes.CreateHelper(typeof(CommandKind<,,>), type, arguments, declaration);
        byType.Add(type, kind);
        byName.Add(kind.Name, kind);
        return null;
    }
}

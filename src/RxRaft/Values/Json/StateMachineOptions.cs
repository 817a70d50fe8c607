using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>Completes the JSON options of a state machine with what its class declares. Thread-safe.</summary>
internal static class StateMachineOptions
{
    /// <summary>Contracts are expensive to create, and a simulation creates a state machine at each start of a node.</summary>
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ConcurrentDictionary<Type, JsonSerializerOptions>> Copies = [];

    /// <summary>Returns the assemblies that declare a state machine, its base classes and its state.</summary>
    public static Assembly[] FindAssemblies(Type machine, Type state)
    {
        return [.. GetClasses(machine).Concat(WithArguments(state)).Where(type => !ValueShape.IsLibraryType(type))
            .Select(type => type.Assembly).Except([typeof(StateMachineOptions).Assembly])];

        static IEnumerable<Type> GetClasses(Type? type) => type is null ? [] : [type, .. GetClasses(type.BaseType)];

        static IEnumerable<Type> WithArguments(Type type) => [type, .. type.GenericTypeArguments.SelectMany(WithArguments)];
    }

    /// <summary>Returns the commands, and read-only options with converters for them and for the errors that the class lists.</summary>
    /// <param name="commandTypes">Null to search for them. The result then depends only on the class and on read-only options.</param>
    public static (CommandTable<TState> Commands, JsonSerializerOptions Options) Complete<TState>(
        JsonSerializerOptions? options, Type machine, IEnumerable<Type>? commandTypes)
    {
        var given = StateJson.Freeze(options);
        var completed = commandTypes is not null ? AddConverters(commandTypes) : Copies.GetOrCreateValue(given).GetOrAdd(
            machine, _ => AddConverters(FindAssemblies(machine, typeof(TState)).SelectMany(DeclaredPart.GetTypes)));
        return (completed.Converters.OfType<CommandConverter<TState>>().Last().Table, completed);

        JsonSerializerOptions AddConverters(IEnumerable<Type> types)
        {
            var copy = new JsonSerializerOptions(given) { Converters = { new CommandConverter<TState>(new(machine, types)) } };
            if (ErrorConverter.FindListed(machine) is [_, ..] errors) copy.Converters.Add(new ErrorConverter(errors));
            return StateJson.Freeze(copy);
        }
    }
}

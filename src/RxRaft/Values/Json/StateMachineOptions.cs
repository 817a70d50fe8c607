using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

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

    /// <summary>Returns read-only options with converters for the errors that the class lists, and with further ones.</summary>
    /// <param name="getConverters">Gets the class. Its result is cached for read-only options, so it must depend on nothing else.</param>
    public static JsonSerializerOptions Complete(JsonSerializerOptions? options, Type machine, Func<Type, JsonConverter[]> getConverters)
    {
        var given = StateJson.Freeze(options);
        return Copies.GetOrCreateValue(given).GetOrAdd(machine, _ =>
        {
            var copy = new JsonSerializerOptions(given);
            foreach (var converter in getConverters(machine)) copy.Converters.Add(converter);
            if (ErrorConverter.FindListed(machine) is [_, ..] errors) copy.Converters.Add(new ErrorConverter(errors));
            return copy.Converters.Count == given.Converters.Count ? given : StateJson.Freeze(copy);
        });
    }
}

using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Lets other code write the values of a state machine, such as the endpoints of a web server.</summary>
public static class JsonSerializerOptionsExtensions
{
    /// <summary>Adds a state machine's converters and contracts, and RxRaft's for tuples, typed keys and LanguageExt.</summary>
    /// <param name="options">Its own converters and resolvers take precedence, and its naming policy stays.</param>
    /// <param name="stateMachine">If it does not use System.Text.Json, only the converters of RxRaft are added.</param>
    /// <returns>The same options.</returns>
    /// <exception cref="InvalidOperationException">The options are in use already, and therefore read-only.</exception>
    public static JsonSerializerOptions AddConvertersOf<TState, TCommand, TResult>(
        this JsonSerializerOptions options, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stateMachine);
        return options.AddConvertersOf(stateMachine.GetJsonOptions());
    }

    internal static JsonSerializerOptions AddConvertersOf(this JsonSerializerOptions options, JsonSerializerOptions ofStateMachine)
    {
        foreach (var converter in ofStateMachine.Converters) options.Converters.Add(converter);
        MergeErrors(options);
        options.IncludeFields |= ofStateMachine.IncludeFields;
        options.TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, ofStateMachine.TypeInfoResolver);
        StateJson.AddTypes(options, writesKinds: false);
        return options;
    }

    /// <summary>Returns the read-only options that a state machine was given; the default ones if it uses another format.</summary>
    internal static JsonSerializerOptions GetJsonOptions<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> machine) =>
        (machine.StateSerializer as SystemTextJsonSerializer<TState>)?.GivenOptions
        ?? (machine.CommandSerializer as SystemTextJsonSerializer<TCommand>)?.GivenOptions
        ?? (machine.ResultSerializer as SystemTextJsonSerializer<TResult>)?.GivenOptions
        ?? FallbackContracts.DefaultOptions;

    /// <summary>Only the first converter for a type is used, but several state machines may list errors.</summary>
    private static void MergeErrors(JsonSerializerOptions options)
    {
        if (options.Converters.OfType<ErrorConverter>().ToList() is [var first, _, ..] all)
            options.Converters[options.Converters.IndexOf(first)] = new ErrorConverter([.. all.SelectMany(errors => errors.Cases)]);
    }
}

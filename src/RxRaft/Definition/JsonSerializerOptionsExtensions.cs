using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Lets other code write the values of a state machine, such as the endpoints of a web server.</summary>
public static class JsonSerializerOptionsExtensions
{
    /// <summary>Adds a state machine's converters and contracts, and RxRaft's for tuples, typed keys and LanguageExt.</summary>
    /// <param name="options">Its own converters and resolvers take precedence, and its naming policy stays.</param>
    /// <param name="stateMachine">Its JSON options are used, also for types that it stores in another format.</param>
    /// <returns>The same options.</returns>
    /// <exception cref="InvalidOperationException">The options are in use already, and therefore read-only.</exception>
    public static JsonSerializerOptions AddConvertersOf(this JsonSerializerOptions options, RaftStateMachine stateMachine)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stateMachine);
        return options.AddConvertersOf(stateMachine.JsonOptions);
    }

    internal static JsonSerializerOptions AddConvertersOf(this JsonSerializerOptions options, JsonSerializerOptions ofStateMachine)
    {
        foreach (var converter in ofStateMachine.Converters) options.Converters.Add(converter);
        MergeErrors(options);
        options.IncludeFields |= ofStateMachine.IncludeFields;
        options.InferClosedTypePolymorphism |= ofStateMachine.InferClosedTypePolymorphism;
        options.TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, ofStateMachine.TypeInfoResolver);
        StateJson.AddTypes(options, JsonForm.Plain, new(ofStateMachine, JsonForm.Plain, EditKind.Set));
        return options;
    }

    /// <summary>Only the first converter for a type is used, but several state machines may list errors.</summary>
    private static void MergeErrors(JsonSerializerOptions options)
    {
        if (options.Converters.OfType<ErrorConverter>().ToList() is [var first, _, ..] all)
            options.Converters[options.Converters.IndexOf(first)] = new ErrorConverter([.. all.SelectMany(errors => errors.Cases)]);
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Where the JSON contract of a type comes from if the application has not said so.</summary>
internal static class FallbackContracts
{
    private const string Switch = "These options use reflection only where the program has not switched it off";

    /// <summary>The options of a serializer that was given none. In a trimmed or native program, their resolver knows no type.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Switch)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Switch)]
    public static JsonSerializerOptions DefaultOptions => JsonSerializerOptions.Default;

    /// <summary>Is asked after the resolver of the application.</summary>
    public static IJsonTypeInfoResolver Resolver =>
        JsonSerializer.IsReflectionEnabledByDefault ? DefaultOptions.TypeInfoResolver! : BasicJson.Default;

    /// <summary>Returns a state machine's options for its queries. Without reflection they also ask all other JSON contexts.</summary>
    /// <remarks>
    /// A state machine must name its context instead. Generated contracts treat a missing member differently from those of reflection,
    /// so a native node could arrive at another state than a node with a JIT compiler.
    /// </remarks>
    public static JsonSerializerOptions ForQueries(JsonSerializerOptions options) => JsonSerializer.IsReflectionEnabledByDefault
        ? options
        : StateJson.Freeze(new(options) { TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, new AllContexts()) });

    /// <exception cref="NotSupportedException">The options have no contract for the type; the message has the line to add.</exception>
    public static JsonTypeInfo<T> GetContract<T>(this JsonSerializerOptions options) => options.TryGetTypeInfo(typeof(T), out var contract)
        ? (JsonTypeInfo<T>)contract
        : throw new NotSupportedException($"A type has no JSON contract: {TypeNotKeptException.DescribeListing(typeof(T))}");

    public static bool IsScalar(Type type) =>
        Type.GetTypeCode(type) != TypeCode.Object || type == typeof(Guid) || type == typeof(TimeSpan) || type == typeof(DateTimeOffset);

    private sealed class AllContexts : IJsonTypeInfoResolver
    {
        public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) => KeptTypes.Contexts
            .OrderBy(context => context.GetType().Assembly != type.Assembly)        // only that one sees internal members
            .Select(context => ((IJsonTypeInfoResolver)context).GetTypeInfo(type, options))
            .FirstOrDefault(contract => contract is not null);
    }
}

/// <summary>The common scalar types, which no application has to list.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(ulong))]
[JsonSerializable(typeof(double))]
[JsonSerializable(typeof(decimal))]
[JsonSerializable(typeof(TimeSpan))]
[JsonSerializable(typeof(DateTimeOffset))]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(Guid))]
internal sealed partial class BasicJson : JsonSerializerContext;

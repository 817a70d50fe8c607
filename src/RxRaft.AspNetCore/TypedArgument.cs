using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Checks the argument of a query that an operator has typed.</summary>
internal static class TypedArgument
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> CheckingOptions = [];

    /// <summary>Refuses a <see cref="DateTimeOffset"/> without a zone, which JSON would read in the zone of this node.</summary>
    /// <param name="options">Those of the state machine.</param>
    /// <exception cref="BadHttpRequestException">The argument contains such a time.</exception>
    /// <remarks>Only the type tells an instant from a text or a local time, so this reads the argument once more.</remarks>
    public static void RequireZones(QueryCall call, JsonSerializerOptions options)
    {
        var checking = CheckingOptions.GetValue(options, AddCheck);
        try
        {
            if (checking.TryGetTypeInfo(GetArgumentType(call.Definition!.GetType()), out var contract))
                JsonSerializer.Deserialize(call.Argument.Span, contract);
        }
        catch (Exception failure) when (failure is not BadHttpRequestException)
        {
            // The serializer of the query has read the argument. So its format is the application's own, and so are its zones.
        }
    }

    private static Type GetArgumentType(Type query) => query.IsGenericType && query.GetGenericTypeDefinition() == typeof(RaftQuery<,,>)
        ? query.GenericTypeArguments[1]
        : GetArgumentType(query.BaseType!);

    private static JsonSerializerOptions AddCheck(JsonSerializerOptions options)
    {
        // A converter of the application comes first, and decides by itself.
        var copy = new JsonSerializerOptions(FallbackContracts.ForQueries(options)) { Converters = { new ZoneCheck() } };
        return new SystemTextJsonSerializer<object>(copy).Options;
    }

    private sealed class ZoneCheck : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetDateTime() is { Kind: DateTimeKind.Unspecified } time
                ? throw new BadHttpRequestException(FormattableString.Invariant(
                    $"The time {reader.GetString()} has no zone: write {time:s}Z for UTC, or add an offset, as in {time:s}+01:00"))
                : reader.GetDateTimeOffset();

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value);
    }
}

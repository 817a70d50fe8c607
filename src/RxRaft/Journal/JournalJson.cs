using System.IO;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace RxRaft.Recording;

/// <summary>Converts the states of a node and its rare inputs to JSON and back. A log is written without its entries.</summary>
/// <remarks>
/// All properties that store a value are written, so a new field of the state cannot be missing from the journal. A property that was added
/// after a release has a <see cref="JsonIgnoreCondition"/> for its default. So the states and digests of earlier journals stay the same.
/// </remarks>
internal static class JournalJson
{
    private static readonly JsonSerializerOptions Options = CreateOptions(
        JsonSerializer.IsReflectionEnabledByDefault ? FallbackContracts.Resolver : JournalContracts.Default);

    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Options.GetContract<T>());

    /// <exception cref="InvalidDataException">The JSON is not a valid value of the type; the message states the reason.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Options.GetContract<T>()) ?? throw new JsonException("it is null");
        }
        catch (Exception exception) when (exception is JsonException or NotSupportedException or ArgumentException
            or FormatException or InvalidProtocolBufferException or InvalidFrameException)
        {
            throw new InvalidDataException($"a {typeof(T).Name} cannot be decoded: {exception.Message}", exception);
        }
    }

    /// <summary>Adds the entries to a log that was read without them.</summary>
    public static RaftLog WithEntries(RaftLog log, LogEntries entries) =>
        PrepareForAppend(log).Append(entries).WithSnapshot(log.Snapshot, log.Base);

    /// <summary>Moves the snapshot of a log that was read without entries to its base, so that the entries can be appended.</summary>
    public static RaftLog PrepareForAppend(RaftLog log) =>
        RaftLog.FromSnapshot(log.Snapshot with { LastIncluded = log.Base }, log.Base, log.Size);

    public static JsonSerializerOptions CreateOptions(IJsonTypeInfoResolver contracts) => new()
    {
        TypeInfoResolver = contracts.WithAddedModifier(RequireStoredProperties).WithAddedModifier(RemoveEncodedCases),
        Converters = { new LanguageExtConverters(), new LogConverter(), new ConfigurationConverter() },
        IncludeFields = true,       // for tuples
        InferClosedTypePolymorphism = true,     // the cases of a union, such as Role, are stored under their names
        RespectNullableAnnotations = true,
    };

    private static void RequireStoredProperties(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object) return;

        foreach (var computed in contract.Properties.Where(property => property.Set is null).ToList()) contract.Properties.Remove(computed);
        foreach (var property in contract.Properties) property.IsRequired = property.ShouldSerialize is null;
    }

    /// <summary>Removes the cases that a converter encodes, and the frequent inputs, which <see cref="StepWriter"/> does.</summary>
    private static void RemoveEncodedCases(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object) contract.PolymorphismOptions = null;
        if (contract.PolymorphismOptions?.DerivedTypes is not { } cases) return;

        foreach (var binary in cases.Where(listed => StepWriter.IsBinary(listed.DerivedType)).ToList()) cases.Remove(binary);
    }

    /// <param name="Size">The sum of <see cref="LogEntry.Size"/> up to the base.</param>
    internal sealed record LogStart(Snapshot Snapshot, LogPosition Base, long Size);

    /// <summary>Writes the bytes that the log stores. The JSON that applications get of a configuration has no metadata.</summary>
    private sealed class ConfigurationConverter : JsonConverter<ClusterConfiguration>
    {
        public override ClusterConfiguration Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            ConfigurationEncoding.FromProto(Proto.Configuration.Parser.ParseFrom(reader.GetBytesFromBase64()));

        public override void Write(Utf8JsonWriter writer, ClusterConfiguration configuration, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(ConfigurationEncoding.ToProto(configuration).ToByteArray());
    }

    private sealed class LogConverter : JsonConverter<RaftLog>
    {
        public override RaftLog Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var start = JsonSerializer.Deserialize(ref reader, options.GetContract<LogStart>())!;
            return RaftLog.FromSnapshot(start.Snapshot, start.Base, start.Size);
        }

        public override void Write(Utf8JsonWriter writer, RaftLog log, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new(log.Snapshot, log.Base, log.GetSizeUpTo(log.Base.Index)), options.GetContract<LogStart>());
    }
}

using System.Buffers;
using System.Text.Json;

namespace RxRaft;

/// <summary>Serializes values as JSON in UTF-8 with System.Text.Json.</summary>
/// <param name="options">By default <see cref="JsonSerializerOptions.Default"/>.</param>
/// <remarks>
/// Uses a copy of the options that also supports tuples, and <c>Option</c>, <c>Seq</c>, <c>Arr</c>, <c>Lst</c>, <c>Set</c>,
/// <c>HashSet</c>, <c>Map</c> and <c>HashMap</c> of LanguageExt. Converters in the options take precedence. Thread-safe.
/// </remarks>
public sealed class SystemTextJsonSerializer<T>(JsonSerializerOptions? options = null) : ISerializer<T>
{
    internal JsonSerializerOptions Options { get; } = JsonOptions.Extend(options ?? JsonSerializerOptions.Default);

    private JsonSerializerOptions ReadOptions => field ??= UnknownMembers.Reject(Options);

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">System.Text.Json cannot write the type.</exception>
    /// <exception cref="InvalidOperationException">The value contains an object that would be read back as its base type.</exception>
    public void Serialize(T value, IBufferWriter<byte> writer)
    {
        using var json = new Utf8JsonWriter(writer);
        JsonSerializer.Serialize(json, value, Options);
    }

    /// <inheritdoc/>
    /// <exception cref="JsonException">
    /// The bytes are not valid JSON, or not of this type, or they contain an unknown member whose value is not null.
    /// </exception>
    public T Deserialize(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize<T>(bytes.Span, ReadOptions)!;
}

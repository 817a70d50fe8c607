using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Makes, by reflection, the contracts of the types that the resolver of the application does not know.</summary>
/// <remarks>
/// A trimmed program switches that off, because the trimmer may have removed members. There this resolver makes only contracts that
/// need no member of the application: of scalars, and of the types that the extensions of <see cref="StateJson"/> add.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A trimmed program gets only contracts that are complete")]
internal sealed class FallbackContracts : IJsonTypeInfoResolver
{
    public static readonly FallbackContracts Instance = new();

    private readonly DefaultJsonTypeInfoResolver reflection = new();

    /// <summary>The options of a serializer that was given none. In a trimmed program, their resolver knows no type.</summary>
    public static JsonSerializerOptions DefaultOptions => JsonSerializerOptions.Default;

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        JsonSerializer.IsReflectionEnabledByDefault || IsScalar(Nullable.GetUnderlyingType(type) ?? type) || IsAddedByExtension(type)
            ? reflection.GetTypeInfo(type, options)
            : null;

    public static bool IsScalar(Type type) =>
        Type.GetTypeCode(type) != TypeCode.Object || type == typeof(Guid) || type == typeof(TimeSpan) || type == typeof(DateTimeOffset);

    private static bool IsAddedByExtension(Type type) =>
        type == typeof(IDictionary<string, JsonElement>) || type == typeof(JsonElement)
        || type.DeclaringType == typeof(LanguageExtConverters) || ValueShape.IsOneOf(type, typeof(List<>));
}

using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Makes reading fail if the JSON lacks a member that is not optional, because an older program has written it.</summary>
/// <remarks>
/// By default System.Text.Json leaves such a member null or 0. The commands that are replayed would then throw or have other results
/// than those that clients have received. A member is optional if it is nullable, has a default in the constructor, or may be omitted.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.UsedMembers)]
internal static class MissingMembers
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];
    private static readonly Func<object, object?, bool> Always = static (_, _) => true;

    /// <summary>Returns a copy of options, for reading.</summary>
    public static JsonSerializerOptions Reject(JsonSerializerOptions options) =>
        Copies.GetValue(options, static original => Require(original, static (_, property) => !IsOptional(property)));

    /// <summary>The same, but an optional member of the state is required too if the initial state has a value for it.</summary>
    /// <remarks>A node without a snapshot would begin with that value, and a node with an old snapshot would not.</remarks>
    public static JsonSerializerOptions Reject<TState>(JsonSerializerOptions options, TState initialState)
    {
        options.MakeReadOnly();
        var initialized = options.GetTypeInfo(typeof(TState)).Properties
            .Where(property => initialState is not null && IsAlwaysWritten(property) && IsOptional(property))
            .Where(property => !Equals(property.Get!(initialState!), GetDefault(property)))
            .Select(property => property.Name)
            .ToArray();
        return initialized.Length == 0
            ? Reject(options)
            : Require(Reject(options), (owner, property) => owner == typeof(TState) && initialized.Contains(property.Name));
    }

    /// <summary>Adds the remedy to the exception of System.Text.Json, which names the type and the members.</summary>
    public static JsonException Explain(JsonException failure) => new(
        $"{failure.Message} An older program has written this data. Make a new member nullable, and leave it null in InitialState. "
            + "Raise MaxFeatureLevel, use the member only from that level on, and set it in UpgradeState if it belongs to the state",
        failure);

    /// <summary>Writes a required member even if the options omit null, so that its absence can only mean an older program.</summary>
    public static void WriteRequiredNulls(JsonTypeInfo contract)
    {
        if (contract.Options.DefaultIgnoreCondition == JsonIgnoreCondition.Never) return;

        foreach (var property in contract.Properties)
            if (IsRestored(property) && !property.PropertyType.IsValueType && !IsOptional(property)) property.ShouldSerialize ??= Always;
    }

    private static JsonSerializerOptions Require(JsonSerializerOptions options, Func<Type, JsonPropertyInfo, bool> isRequired)
    {
        return new(options) { TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(MarkRequired) };

        void MarkRequired(JsonTypeInfo contract)
        {
            foreach (var property in contract.Properties)
            {
                if (!IsAlwaysWritten(property) || !isRequired(contract.Type, property)) continue;

                property.IsRequired = true;
                property.Set ??= static (_, _) => { };      // System.Text.Json demands a setter, although it calls the constructor
            }
        }
    }

    private static bool IsRestored(JsonPropertyInfo property) =>
        property is { Get: not null, IsExtensionData: false } and ({ Set: not null } or { AssociatedParameter: not null });

    private static bool IsAlwaysWritten(JsonPropertyInfo property)
    {
        var options = property.Options;
        if (!IsRestored(property) || options.IgnoreNullValues) return false;
        if (property.ShouldSerialize is { } condition) return condition == Always;
        if (property.Set is null && (options.IgnoreReadOnlyProperties || options.IgnoreReadOnlyFields)) return false;

        return options.DefaultIgnoreCondition == JsonIgnoreCondition.Never
            || (options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingNull && !CanBeNull(property.PropertyType));
    }

    private static bool IsOptional(JsonPropertyInfo property) =>
        property.AssociatedParameter is { HasDefaultValue: true } || (property.IsSetNullable && !LacksAnnotation(property));

    /// <summary>In code without nullable annotations every reference counts as nullable. A trimmer may remove the annotations.</summary>
    private static bool LacksAnnotation(JsonPropertyInfo property) =>
        JsonSerializer.IsReflectionEnabledByDefault && property.AttributeProvider is PropertyInfo declared
        && new NullabilityInfoContext().Create(declared).ReadState == NullabilityState.Unknown;

    private static object? GetDefault(JsonPropertyInfo property) => property.AssociatedParameter?.DefaultValue
        ?? (CanBeNull(property.PropertyType) ? null : RuntimeHelpers.GetUninitializedObject(property.PropertyType));

    private static bool CanBeNull(Type type) => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;
}

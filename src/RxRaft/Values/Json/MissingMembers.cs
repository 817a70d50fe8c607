using System.Collections.Generic;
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
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.GeneratedList)]
internal static class MissingMembers
{
    /// <summary>Ends the search in a state with cycles.</summary>
    private const int MaxLevels = 8;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];

    /// <summary>The condition of a required member.</summary>
    public static readonly Func<object, object?, bool> Always = static (_, _) => true;

    /// <summary>Returns a copy of options, for reading.</summary>
    public static JsonSerializerOptions Reject(JsonSerializerOptions options) =>
        Copies.GetValue(options, static original => Require(original, static (_, property) => !IsOptional(property)));

    /// <summary>The same, but an optional member of the state is required too if the initial state has a value for it.</summary>
    /// <param name="options">The options for reading.</param>
    /// <param name="initialStates">One for each feature level. A member that a level clears may be gone in the next release.</param>
    /// <remarks>A node without a snapshot would begin with that value, and a node with an old snapshot would not.</remarks>
    public static JsonSerializerOptions Reject<TState>(JsonSerializerOptions options, IEnumerable<TState> initialStates)
    {
        options.MakeReadOnly();
        List<Member>? initialized = null;
        foreach (var state in initialStates)
        {
            var members = FindInitialized(state, options.GetTypeInfo(typeof(TState)), level: 0);
            initialized = [.. initialized?.Intersect(members) ?? members];
            if (initialized.Count == 0) return Reject(options);
        }

        return Require(Reject(options), (owner, property) => initialized!.Contains(new(owner, property.Name)));
    }

    /// <summary>Adds the remedy to the exception of System.Text.Json, which names the type and the members.</summary>
    public static JsonException Explain(JsonException failure) => new(
        $"{failure.Message} Probably another version wrote this. "
            + "Declare a new member as nullable, with the default null, and leave it null in InitialState. "
            + "Raise MaxFeatureLevel, use it only if context.FeatureLevel has that value, and set it in UpgradeState if it is in the state",
        failure);

    /// <summary>Writes a required member even if the options omit null, so that its absence can only mean an older program.</summary>
    public static void WriteRequiredNulls(JsonTypeInfo contract)
    {
        if (contract.Options.DefaultIgnoreCondition == JsonIgnoreCondition.Never) return;

        foreach (var property in contract.Properties)
            if (IsRestored(property) && !property.PropertyType.IsValueType && !IsOptional(property)) property.ShouldSerialize ??= Always;
    }

    /// <summary>Returns the optional members that have a value, also those of nested objects outside of collections.</summary>
    private static IEnumerable<Member> FindInitialized(object? owner, JsonTypeInfo contract, int level)
    {
        if (owner is null || level == MaxLevels) yield break;

        foreach (var property in contract.Properties.Where(IsRestored))
        {
            var value = property.Get!(owner);
            if (IsOptional(property) && !IsDefault(property, value)) yield return new(contract.Type, property.Name);
            if (property.CustomConverter is not null) continue;

            foreach (var nested in FindInitialized(value, contract.Options.GetTypeInfo(property.PropertyType), level + 1))
                yield return nested;
        }
    }

    private static bool IsDefault(JsonPropertyInfo property, object? value) =>
        GetDefault(property) is { } fallback ? ValueDigest.Compute(value) == ValueDigest.Compute(fallback) : value is null;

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
        if (property.ShouldSerialize is { } condition) return condition == Always || IsNeverIgnored(property);
        if (property.Set is null && (options.IgnoreReadOnlyProperties || options.IgnoreReadOnlyFields)) return false;

        return options.DefaultIgnoreCondition == JsonIgnoreCondition.Never
            || (options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingNull && !CanBeNull(property.PropertyType));
    }

    private static bool IsNeverIgnored(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Never;

    private static bool IsOptional(JsonPropertyInfo property) =>
        property.AssociatedParameter is { HasDefaultValue: true } || (property.IsSetNullable && !LacksAnnotation(property))
        || ValueShape.IsOneOf(property.PropertyType, typeof(Option<>));

    /// <summary>In code without nullable annotations every reference counts as nullable.</summary>
    private static bool LacksAnnotation(JsonPropertyInfo property) =>
        property.AttributeProvider is PropertyInfo declared
        && new NullabilityInfoContext().Create(declared).ReadState == NullabilityState.Unknown;

    private static object? GetDefault(JsonPropertyInfo property) => property.AssociatedParameter?.DefaultValue
        ?? (CanBeNull(property.PropertyType) ? null : RuntimeHelpers.GetUninitializedObject(property.PropertyType));

    public static bool CanBeNull(Type type) => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;

    private sealed record Member(Type Owner, string Name);
}

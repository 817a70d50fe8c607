using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Decides which members of an object are stored, under which names, and which may be missing.</summary>
/// <remarks>
/// A member is left out only while it has exactly the value that a missing member gets. System.Text.Json would also omit the 0 of a member
/// that is 3 when it is missing. It would also omit values that merely equal the default: 0.00m, -0.0, and every failed <c>Fin</c>.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.GeneratedList)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.GeneratedList)]
internal static class StoredMembers
{
    public static readonly Func<object, object?, bool> AlwaysWritten = static (_, _) => true;

    public static void Configure(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object) return;

        IgnoredMembers.Include(contract);

        // An unknown derived type must not be read as its base type. Unknown members are skipped, as a release may have deleted them.
        contract.PolymorphismOptions?.IgnoreUnrecognizedTypeDiscriminators = false;
        if (contract.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow) contract.UnmappedMemberHandling = null;

        foreach (var property in contract.Properties.Where(property => property is { Get: not null, IsExtensionData: false }))
        {
            var isComputed = property is { Set: null, AssociatedParameter: null } && !JsonContractCheck.IsPopulated(contract, property);
            if (IsCache(property)) (property.Get, property.Set, property.IsRequired) = (null, null, false);
            else if (isComputed) property.Get = null;
            else Configure(contract, property);
        }

        // A renamed member may leave a computed property with its old name behind, which is now its stored name.
        var storedNames = contract.Properties.Where(property => property.Get is not null).Select(property => property.Name).ToHashSet();
        foreach (var twin in contract.Properties.Where(property => property.Get is null && storedNames.Contains(property.Name)).ToList())
            contract.Properties.Remove(twin);
    }

    /// <summary>Requires each member that every value has in its JSON. The default of a missing one would be an invented value.</summary>
    public static void RequireWrittenMembers(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties.Where(property => property is { Get: not null, IsExtensionData: false }))
        {
            var isAlwaysWritten = (property.ShouldSerialize ?? AlwaysWritten) == AlwaysWritten && !MayBeLost(contract, property);
            if (!isAlwaysWritten || GetLevels(property) != FeatureLevelAttribute.Always) continue;

            property.Set ??= static (_, _) => { };
            property.IsRequired = true;
        }
    }

    public static FeatureLevelAttribute GetLevels(JsonPropertyInfo property) =>
        FindAttribute<FeatureLevelAttribute>(property) ?? FeatureLevelAttribute.Always;

    /// <summary>Returns the value at which a member is left out, for a contract; null if it is always written.</summary>
    public static string? DescribeOmittedValue(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        if (!IsOmittedAtDefault(contract, property)) return null;

        if (GetMissingValue(contract, property) is not { } value) return "null";
        if (property.CustomConverter is not null) return IsSame(value, GetZero(property)) ? "default" : "its initial value";

        try
        {
            return JsonSerializer.Serialize(value, contract.Options.GetTypeInfo(property.PropertyType));
        }
        catch (Exception) when (IsSame(value, GetZero(property)))
        {
            return "default";       // some structs cannot write it, such as ImmutableArray
        }
    }

    /// <summary>Returns whether a member may be left out, although the value that it then gets could depend on other members.</summary>
    public static bool MayBeLost(JsonTypeInfo contract, JsonPropertyInfo property) =>
        (property.AssociatedParameter is null && contract.CreateObject is null && IsOmittedAtDefault(contract, property))
        || (property.Set is null && (contract.Options.IgnoreReadOnlyProperties || contract.Options.IgnoreReadOnlyFields));

    /// <summary>Returns whether a member has a feature level, and would be null at other levels although it is not nullable.</summary>
    public static bool LacksDefault(JsonTypeInfo contract, JsonPropertyInfo property) =>
        GetLevels(property) != FeatureLevelAttribute.Always && !property.IsGetNullable && GetMissingValue(contract, property) is null;

    /// <summary>Returns whether a member is left out at a default that is different each time, such as a new id.</summary>
    public static bool HasChangingDefault(JsonTypeInfo contract, JsonPropertyInfo property) =>
        GetLevels(property).Added > 1 && !IsSame(GetMissingValue(contract, property), GetMissingValue(contract, property));

    private static void Configure(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        if (FindAttribute<StoredNameAttribute>(property) is { } stored) property.Name = stored.Name;
        if (EnumNames.Replaces(FindAttribute<JsonConverterAttribute>(property)?.ConverterType)) property.CustomConverter = null;

        var isOmitted = IsOmittedAtDefault(contract, property);
        if (isOmitted)
        {
            var missing = GetMissingValue(contract, property);
            property.ShouldSerialize = (_, value) => !IsSame(missing, value);
        }
        else if (GetLevels(property) != FeatureLevelAttribute.Always && GetZero(property) is { } zero && IsUnset(zero))
        {
            property.ShouldSerialize = static (_, value) => !IsUnset(value!);       // as after a rollback of the member's deletion
        }
        else if (IgnoresDefault(contract, property) || GetIgnoreCondition(contract, property) == JsonIgnoreCondition.WhenWriting)
        {
            property.ShouldSerialize = AlwaysWritten;
        }

        if (isOmitted || GetLevels(property) != FeatureLevelAttribute.Always) property.IsRequired = false;
        else if (property.ShouldSerialize is null && !MayBeLost(contract, property)) property.IsRequired |= IsRequiredParameter(property);
        if (property.IsRequired) property.Set ??= static (_, _) => { };     // System.Text.Json demands a setter here

        // Nullable annotations are not part of a contract, so another release may write null. They are enforced only for writing.
        if (GetZero(property) is null) property.IsSetNullable = true;
    }

    private static bool IsCache(JsonPropertyInfo property) =>
        property.AttributeProvider?.IsDefined(typeof(RaftCacheAttribute), inherit: true) == true;

    /// <remarks><see cref="JsonSerializerOptions.RespectRequiredConstructorParameters"/> would also demand nullable ones.</remarks>
    private static bool IsRequiredParameter(JsonPropertyInfo property) =>
        property.AssociatedParameter is { HasDefaultValue: false, IsMemberInitializer: false, IsNullable: false }
        && !ValueShape.IsOneOf(property.PropertyType, typeof(Option<>));

    private static bool IsOmittedAtDefault(JsonTypeInfo contract, JsonPropertyInfo property) =>
        GetLevels(property).Added > 1
        || (IgnoresDefault(contract, property) && IsSame(GetZero(property), GetMissingValue(contract, property)));

    /// <remarks>In System.Text.Json 11.0.0, the attribute of a type applies to inherited members too, but not to derived types.</remarks>
    private static JsonIgnoreCondition GetIgnoreCondition(JsonTypeInfo contract, JsonPropertyInfo property) =>
        (FindAttribute<JsonIgnoreAttribute>(property) ?? contract.Type.GetCustomAttribute<JsonIgnoreAttribute>(inherit: false))?.Condition
        ?? contract.Options.DefaultIgnoreCondition;

    private static bool IgnoresDefault(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        var condition = GetIgnoreCondition(contract, property);
        return condition == JsonIgnoreCondition.WhenWritingDefault
            || (condition == JsonIgnoreCondition.WhenWritingNull && GetZero(property) is null);
    }

    private static object? GetZero(JsonPropertyInfo property) =>
        property.PropertyType is { IsValueType: true } type && Nullable.GetUnderlyingType(type) is null
            ? RuntimeHelpers.GetUninitializedObject(type)
            : null;

    /// <summary>Returns the value of a member that the JSON lacks.</summary>
    private static object? GetMissingValue(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        if (property.AssociatedParameter is { } parameter)
            return (parameter.HasDefaultValue ? parameter.DefaultValue : null) ?? GetZero(property);

        try
        {
            var constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
            var empty = contract.CreateObject?.Invoke() ?? constructor?.Invoke(new object?[constructor.GetParameters().Length]);
            return empty is null ? GetZero(property) : property.Get!(empty);
        }
        catch (Exception)
        {
            return GetZero(property);       // the constructor or the getter needs other members
        }
    }

    private static bool IsSame(object? missing, object? value) => (missing, value) switch
    {
        (null, _) or (_, null) => missing == value,
        (string or bool or int or long or Enum, _) => missing.Equals(value),
        (IEnumerable, _) => IsEmpty(missing) == IsEmpty(value) && IsUnset(missing) == IsUnset(value)
            && ValueDigest.Compute(missing) == ValueDigest.Compute(value),
        _ => (missing is not ValueType || missing.Equals(value)) && ValueDigest.Compute(missing) == ValueDigest.Compute(value),
    };

    /// <summary>Returns whether a collection is the default of <see cref="ImmutableArray{T}"/>, which throws unlike an empty one.</summary>
    private static bool IsUnset(object collection) => ValueShape.IsOneOf(collection.GetType(), typeof(ImmutableArray<>))
        && collection.Equals(RuntimeHelpers.GetUninitializedObject(collection.GetType()));

    /// <summary>Returns whether a collection is empty. This check avoids computing the digest of a large collection.</summary>
    private static bool IsEmpty(object collection) => collection is ITable table
        ? table.Rows.Count == 0
        : ValueShape.For(collection.GetType()).GetItems?.Invoke(collection).Cast<object?>().Any() != true;

    /// <remarks>On a positional record, an attribute belongs to the parameter of the record that declares the member.</remarks>
    private static T? FindAttribute<T>(JsonPropertyInfo property) where T : Attribute
    {
        if (property.AttributeProvider is not MemberInfo member) return null;

        var parameters = member.DeclaringType!.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(constructor => constructor.GetParameters())
            .Where(parameter => member.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            .Append(property.AssociatedParameter?.AttributeProvider as ParameterInfo);
        return member.GetCustomAttribute<T>()
            ?? parameters.Select(parameter => parameter?.GetCustomAttribute<T>()).OfType<T>().FirstOrDefault();
    }
}

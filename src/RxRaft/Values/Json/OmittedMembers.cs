using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Lets <c>WhenWritingNull</c> and <c>WhenWritingDefault</c> omit a member only if it is then read back the same.</summary>
/// <remarks>
/// System.Text.Json also omits the 0 of a member that is 3 when it is missing. And it omits what only <c>Equals</c> takes for the default:
/// 0.00m, -0.0, and every failed <c>Fin</c>.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.GeneratedList)]
internal static class OmittedMembers
{
    public static void OmitOnlyWhatIsRestored(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties.Where(MayBeOmitted))
        {
            var zero = CanBeNull(property) ? null : RuntimeHelpers.GetUninitializedObject(property.PropertyType);
            var zeroDigest = ValueDigest.Compute(zero);
            bool IsZero(object? value) => Equals(zero, value) && ValueDigest.Compute(value) == zeroDigest;

            if (TryGetInitialValue(contract, property, out var initial) && !IsZero(initial ?? zero))
                property.ShouldSerialize = static (_, _) => true;
            else if (zero is not null) property.ShouldSerialize = (_, value) => !IsZero(value);
        }
    }

    /// <summary>Returns whether a member may be omitted, although it is unknown which value it then gets.</summary>
    public static bool MayBeLost(JsonTypeInfo contract, JsonPropertyInfo property) =>
        (MayBeOmitted(property) && !TryGetInitialValue(contract, property, out _))
        || (property.Set is null && (contract.Options.IgnoreReadOnlyProperties || contract.Options.IgnoreReadOnlyFields));

    private static bool MayBeOmitted(JsonPropertyInfo property)
    {
        if (property.Get is null || property.ShouldSerialize == MissingMembers.Always) return false;

        var condition = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            ?? property.Options.DefaultIgnoreCondition;
        return condition == JsonIgnoreCondition.WhenWritingDefault
            || (condition == JsonIgnoreCondition.WhenWritingNull && CanBeNull(property));
    }

    private static bool CanBeNull(JsonPropertyInfo property) => MissingMembers.CanBeNull(property.PropertyType);

    /// <summary>Finds the value of a member that the JSON lacks. Null stands for the default of its type.</summary>
    private static bool TryGetInitialValue(JsonTypeInfo contract, JsonPropertyInfo property, out object? value)
    {
        value = property.AssociatedParameter is { HasDefaultValue: true } parameter ? parameter.DefaultValue : null;
        if (property.AssociatedParameter is not null) return true;
        if (property.Set is null || contract.CreateObject is not { } create) return false;

        try
        {
            value = property.Get!(create());
            return true;
        }
        catch (Exception)
        {
            return false;       // the getter needs other members
        }
    }
}

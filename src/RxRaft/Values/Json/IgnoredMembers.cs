using System.Linq;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Stores the properties with <c>[JsonIgnore]</c> that hold data. People use that attribute for their HTTP responses.</summary>
/// <remarks><see cref="JsonContractCheck"/> refuses such a member if it cannot be stored.</remarks>
internal static class IgnoredMembers
{
    public static void Include(JsonTypeInfo contract)
    {
        var ignored = contract.Properties.Where(IsIgnored).ToList();
        if (ignored is []) return;

        var members = DataMember.FindAll(contract.Type);
        if (MayRestoreAnyField(contract, members)) return;

        foreach (var property in ignored)
        {
            var declared = (PropertyInfo)property.AttributeProvider!;
            var isSettable = declared.SetMethod?.IsPublic == true;
            var isData = members.Any(member => member.IsIgnoredByJson && member.HasName(declared.Name));
            var hasOwnName = contract.Properties.Count(other => other.Name == property.Name) == 1;
            if (!isData || !hasOwnName || !(isSettable || property.AssociatedParameter is not null)) continue;

            property.Get = declared.GetValue;
            property.Set = isSettable ? declared.SetValue : null;
            property.ShouldSerialize = StoredMembers.AlwaysWritten;
        }
    }

    /// <summary>Returns whether a type has a callback or a hand-written setter. Only its values then show what is restored.</summary>
    public static bool MayRestoreAnyField(JsonTypeInfo contract, DataMember[] members) => contract.OnDeserialized is not null
        || contract.Properties.Any(property => JsonContractCheck.IsRestored(contract, property)
            && !members.Any(member => member.HasName(JsonContractCheck.GetName(property))));

    /// <remarks>A generated contract may give an ignored property the type <see cref="object"/>.</remarks>
    private static bool IsIgnored(JsonPropertyInfo property) => property.AttributeProvider is PropertyInfo declared
        && declared.PropertyType == property.PropertyType && DataMember.HasJsonIgnore(declared);
}

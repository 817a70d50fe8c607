using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Makes reading fail at a member that the type does not have, unless its value is null.</summary>
/// <remarks>
/// By default System.Text.Json drops such a member, and an old node would continue with another state than a new one.
/// <see cref="JsonUnmappedMemberHandling.Disallow"/> is too strict: a new program writes its new members as null while they are not in use.
/// So each type gets extension data that only checks what is put into it.
/// </remarks>
internal static class UnknownMembers
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];

    /// <summary>Returns a copy of read-only options, for reading.</summary>
    public static JsonSerializerOptions Reject(JsonSerializerOptions options) => Copies.GetValue(
        options, static original => new(original) { TypeInfoResolver = original.TypeInfoResolver!.WithAddedModifier(AddCheck) });

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.KnownContract)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.KnownContract)]
    private static void AddCheck(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.UnmappedMemberHandling is not null
            || Nullable.GetUnderlyingType(contract.Type) is not null
            || contract.Options.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow
            || contract.Properties.Any(property => property.IsExtensionData)) return;

        var check = new Check(contract.Type);
        var unknown = contract.CreateJsonPropertyInfo(typeof(IDictionary<string, JsonElement>), "(unknown members)");
        (unknown.IsExtensionData, unknown.Get, unknown.Set) = (true, _ => check, (_, _) => { });
        contract.Properties.Add(unknown);
    }

    /// <summary>Stays empty, so all threads can share it.</summary>
    private sealed class Check(Type owner) : Dictionary<string, JsonElement>, IDictionary<string, JsonElement>
    {
        JsonElement IDictionary<string, JsonElement>.this[string key]
        {
            get => this[key];
            set => RequireNull(key, value);
        }

        // Used instead of the indexer if the options forbid duplicate properties.
        void IDictionary<string, JsonElement>.Add(string key, JsonElement value) => RequireNull(key, value);

        private void RequireNull(string key, JsonElement value)
        {
            if (value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined))
                throw new JsonException($"{owner.Name} has no member {key}. A new member must be nullable, and null below its feature "
                    + "level; for a command, see GetFeatureLevel. A removed one must stay declared, with [JsonIgnore]");
        }
    }
}

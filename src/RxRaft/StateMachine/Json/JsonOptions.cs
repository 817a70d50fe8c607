using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Extends the options of System.Text.Json where it would lose data without an error.</summary>
internal static class JsonOptions
{
    /// <summary>Options cache the contracts of their types, which are expensive to create.</summary>
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Extended = [];

    /// <summary>Returns an extended copy. The converters of the given options take precedence.</summary>
    public static JsonSerializerOptions Extend(JsonSerializerOptions options) =>
        options.IsReadOnly ? Extended.GetValue(options, CreateCopy) : CreateCopy(options);

    private static JsonSerializerOptions CreateCopy(JsonSerializerOptions options)
    {
        // A source-generated resolver does not know the types that the extensions need.
        var resolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, JsonSerializerOptions.Default.TypeInfoResolver);
        var copy = new JsonSerializerOptions(options)
        {
            TypeInfoResolver = resolver.WithAddedModifier(IncludeTupleItems).WithAddedModifier(RejectUnknownDerivedTypes)
                .WithAddedModifier(OmitEndlessProperties),
            Converters = { new LanguageExtConverters() },
        };
        copy.MakeReadOnly();
        return copy;
    }

    /// <summary>Writes tuples exactly as <see cref="JsonSerializerOptions.IncludeFields"/> does, but changes no other type.</summary>
    private static void IncludeTupleItems(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.Properties.Any(property => property.Get is not null)
            || contract.Type is not { IsValueType: true, Namespace: nameof(System) } || !contract.Type.IsAssignableTo(typeof(ITuple)))
            return;

        contract.Properties.Clear();
        foreach (var field in contract.Type.GetFields())
        {
            var name = contract.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name;
            var item = contract.CreateJsonPropertyInfo(field.FieldType, name);
            (item.Get, item.Set, item.AttributeProvider) = (field.GetValue, field.SetValue, field);
            contract.Properties.Add(item);
        }
    }

    /// <summary>A struct cannot contain itself. So a property like <see cref="Term.Next"/> is computed, and would never end.</summary>
    private static void OmitEndlessProperties(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties)
            if (contract.Type.IsValueType && property.PropertyType == contract.Type && property is { Set: null, CustomConverter: null })
                property.Get = null;
    }

    /// <summary>By default an object of a derived type is written as its declared type. Only the value can reveal that.</summary>
    private static void RejectUnknownDerivedTypes(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.Type.IsSealed || contract.Type.IsAbstract
            || contract.PolymorphismOptions is { UnknownDerivedTypeHandling: not JsonUnknownDerivedTypeHandling.FailSerialization })
            return;

        var (declared, callback) = (contract.Type, contract.OnSerializing);
        contract.OnSerializing = value =>
        {
            if (value.GetType() != declared)
                throw new SerializationLossException(
                    $"{value.GetType().Name} would be read back as {declared.Name}: add "
                    + $"[JsonDerivedType(typeof({value.GetType().Name}), \"{value.GetType().Name}\")] to {declared.Name}");
            callback?.Invoke(value);
        };
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Extends the options of System.Text.Json where it would lose data without an error.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.GeneratedList)]
internal static class StateJson
{
    /// <summary>Options cache the contracts of their types, which are expensive to create.</summary>
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Plain = [], ForMessages = [], ForStates = [],
        ForRequests = [], ForAnswers = [];

    /// <summary>Returns an extended copy. The converters of the given options take precedence.</summary>
    public static JsonSerializerOptions Extend(JsonSerializerOptions options, JsonForm form)
    {
        var copies = form == JsonForm.State ? ForStates : form == JsonForm.Message ? ForMessages : Plain;
        return copies.GetOrAdd(Freeze(options), CreateCopy, form);
    }

    /// <summary>Returns the options that read the values of a source, given the result of <see cref="Extend"/>.</summary>
    public static JsonSerializerOptions Restrict(JsonSerializerOptions extended, ValueSource source) => source == ValueSource.Storage
        ? extended
        : (source == ValueSource.Request ? ForRequests : ForAnswers).GetOrAdd(extended, CreateStrictCopy, source);

    /// <summary>Returns options that can no longer change: these themselves, a copy, or for null the default ones.</summary>
    public static JsonSerializerOptions Freeze(JsonSerializerOptions? options)
    {
        if (options is null or { IsReadOnly: true }) return options ?? FallbackContracts.DefaultOptions;

        var copy = new JsonSerializerOptions(options) { TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver) };
        copy.MakeReadOnly();
        return copy;
    }

    public static string ConvertName(this JsonSerializerOptions options, string name) =>
        options.PropertyNamingPolicy?.ConvertName(name) ?? name;

    /// <summary>Adds support for tuples, typed keys, tables and the types of LanguageExt to options.</summary>
    /// <param name="form">That of the collections.</param>
    public static void AddTypes(JsonSerializerOptions options, JsonForm form, TableConverters tables)
    {
        var collections = new CollectionConverters(form);
        options.Converters.Add(tables);
        options.Converters.Add(new LanguageExtConverters());
        options.Converters.Add(new ResultConverters());
        options.Converters.Add(new ErrorConverter());
        options.Converters.Add(collections);

        // A source-generated resolver does not know the types that the extensions need.
        options.TypeInfoResolver = JsonTypeInfoResolver
            .Combine(new SinglePassJson(), options.TypeInfoResolver, FallbackContracts.Resolver, new CaseContracts())
            .WithAddedModifier(IncludeTupleItems)
            .WithAddedModifier(OmitEndlessProperties)
            .WithAddedModifier(ErrorConverter.OmitComputedProperties)
            .WithAddedModifier(collections.AdaptProperties);
    }

    private static JsonSerializerOptions CreateCopy(JsonSerializerOptions options, JsonForm form)
    {
        var copy = new JsonSerializerOptions(options) { Converters = { new DateTimeConverter(form) } };
        if (copy.MaxDepth == 0) copy.MaxDepth = ValueDepth.Default;

        // A converter begins a new scope of references, and the JSON of references could not be told from that of labels.
        AddTypes(copy, options.ReferenceHandler is null ? form : JsonForm.Plain, new(options, form));

        foreach (var converter in options.Converters.Where(converter => EnumNames.Replaces(converter.GetType())))
            copy.Converters.Remove(converter);
        copy.Converters.Add(new EnumNames.Factory([.. copy.Converters]));
        copy.DictionaryKeyPolicy = null;        // it renames keys only when they are written
        copy.UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip;
        copy.TypeInfoResolver = copy.TypeInfoResolver!
            .WithAddedModifier(RejectUnknownDerivedTypes)
            .WithAddedModifier(StoredMembers.Configure);
        if (form == JsonForm.Message) copy.TypeInfoResolver = copy.TypeInfoResolver.WithAddedModifier(CollectionConverters.NoteComparers);
        if (form == JsonForm.State) copy.RespectNullableAnnotations = false;        // a later release may have made a member nullable
        if (form != JsonForm.Plain)
        {
            copy.Converters.Add(new ExactStringConverter());
            copy.Converters.Add(new ExactCharConverter());
            copy.Converters.Add(new RawJsonConverter());
            copy.Converters.Add(new OptionalJsonConverter());
        }

        copy.MakeReadOnly();
        return copy;
    }

    private static JsonSerializerOptions CreateStrictCopy(JsonSerializerOptions extended, ValueSource source)
    {
        var copy = new JsonSerializerOptions(extended);
        if (source == ValueSource.Request) copy.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        else copy.TypeInfoResolver = copy.TypeInfoResolver!.WithAddedModifier(StoredMembers.RequireWrittenMembers);

        var times = copy.Converters.OfType<DateTimeConverter>().First();
        copy.Converters[copy.Converters.IndexOf(times)] = times.ForOtherMachines();
        var tables = copy.Converters.OfType<TableConverters>().First();
        if (source == ValueSource.Request) copy.Converters[copy.Converters.IndexOf(tables)] = tables.ForRequests();
        copy.MakeReadOnly();
        return copy;
    }

    /// <summary>Writes tuples exactly as <see cref="JsonSerializerOptions.IncludeFields"/> does, but changes no other type.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.KnownContract)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.KnownContract)]
    private static void IncludeTupleItems(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.Properties.Any(property => property.Get is not null)
            || contract.Type is not { IsValueType: true, Namespace: nameof(System) } || !contract.Type.IsAssignableTo(typeof(ITuple)))
            return;

        if (!KeptTypes.Contains(contract.Type)) throw new TypeNotKeptException(contract.Type);

        contract.Properties.Clear();
        foreach (var field in contract.Type.GetFields())
        {
            var item = contract.CreateJsonPropertyInfo(field.FieldType, contract.Options.ConvertName(field.Name));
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

        var declared = contract.Type;
        contract.OnSerializing = RequireExactType + contract.OnSerializing;

        void RequireExactType(object value)
        {
            if (value.GetType() != declared)
                throw new SerializationLossException(
                    $"{value.GetType().Name} would be read back as {declared.Name}: add "
                    + $"[JsonDerivedType(typeof({value.GetType().Name}), \"{value.GetType().Name}\")] to {declared.Name}");
        }
    }
}

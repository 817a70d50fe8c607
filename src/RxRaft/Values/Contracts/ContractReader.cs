using System.Collections;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LanguageExt.Common;

namespace RxRaft;

/// <summary>Reads the <see cref="ContractType"/> of a type from the metadata of System.Text.Json.</summary>
/// <remarks>A type that cannot be serialized counts as custom. <see cref="JsonContractCheck"/> reports it.</remarks>
internal sealed class ContractReader
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ContractReader> Readers = [];

    private readonly JsonSerializerOptions options;
    private readonly Dictionary<(Type, bool IsNumberText), ContractType> known = [];

    private ContractReader(JsonSerializerOptions options) => this.options = options;

    /// <summary>Returns the contract of a type. Thread-safe.</summary>
    /// <param name="options">The options of the type's serializer; null if the application has chosen another format.</param>
    public static ContractType Read(Type type, JsonSerializerOptions? options)
    {
        if (options is null) return ContractType.Custom;

        var reader = Readers.GetValue(options, static options => new(options));
        lock (reader.known) return reader.Get(type);
    }

    /// <summary>Returns the contract of a dictionary, for which the options need have none. Thread-safe.</summary>
    public static ContractType ReadMap(Type key, Type value, JsonSerializerOptions options)
    {
        var map = CreateMap(options);
        map.Parts = [new("key", Read(key, options)), new("value", Read(value, options))];
        return map;
    }

    public static FeatureLevelAttribute GetLevels(MemberInfo declaration) =>
        declaration.GetCustomAttribute<FeatureLevelAttribute>(inherit: false) ?? FeatureLevelAttribute.Always;

    /// <summary>Returns whether a member or a value of a type has a <see cref="FeatureLevelAttribute"/>.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
    public static bool DeclaresLevels(Type type)
    {
        var parameters = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
        return type.GetFields().Concat<ICustomAttributeProvider>(type.GetProperties()).Concat(parameters)
            .Any(member => member.IsDefined(typeof(FeatureLevelAttribute), inherit: false));
    }

    private static ContractType Create(ContractForm form, string kind, params ContractPart[] parts) => new(form, kind) { Parts = parts };

    private static ContractType CreateMap(JsonSerializerOptions options) =>
        new(ContractForm.Map, "map") { PairNames = GetPairNames(options) };

    private static (string, string) GetPairNames(JsonSerializerOptions options) =>
        (options.ConvertName("Item1"), options.ConvertName("Item2"));

    private ContractType Get(Type type, JsonNumberHandling? numbers = null)
    {
        var key = (type, (numbers ?? options.NumberHandling).HasFlag(JsonNumberHandling.WriteAsString));
        if (known.TryGetValue(key, out var found)) return found;

        try
        {
            // The type is registered before its parts are read, because it may be recursive.
            var (created, readParts) = Describe(options.GetTypeInfo(type), numbers);
            known[key] = created;
            created.Parts = [.. readParts()];
            return created;
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException or TypeNotKeptException)
        {
            return known[key] = ContractType.Custom;
        }
    }

    private (ContractType Type, Func<IEnumerable<ContractPart>> ReadParts) Describe(JsonTypeInfo info, JsonNumberHandling? numbers)
    {
        var (type, converter) = (info.Type, info.Converter);
        if ((Nullable.GetUnderlyingType(type) ?? LanguageTypes.FindOptionValue(type)) is { } underlying)
            return DescribeNullable(underlying, numbers);
        if (type.IsEnum) return (new(ContractForm.Enum, "enum") { Declaration = type }, () => ReadEnumValues(info));
        if (info.Kind == JsonTypeInfoKind.Object)
            return (
                new(ContractForm.Object, "object")
                {
                    Declaration = type,
                    Discriminator = info.PolymorphismOptions?.TypeDiscriminatorPropertyName,
                },
                () => ReadMembers(info).Concat(ReadDerivedTypes(info)));
        if (converter is ICaseConverter union) return (new(ContractForm.Cases, "one of"), () => ReadCases(union));
        if (converter is ITableConverter) return (CreateMap(options), () => ReadTable(type.GenericTypeArguments));

        Type[] items = info.ElementType is { } element ? (info.KeyType is { } key ? [key, element] : [element])
            : LanguageExtConverters.Contains(converter) ? LanguageExtConverters.GetItemTypes(type)
            : CollectionConverters.Contains(converter) ? type.GenericTypeArguments
            : FindItemsOfWrapper(type);
        return items switch
        {
            [var item] => (CreateCollection(info, isMap: false), () => [new("item", Get(item, numbers))]),
            [var name, var value] =>
                (CreateCollection(info, isMap: true), () => [new("key", Get(name)), new("value", Get(value, numbers))]),
            _ => (CreateScalar(info, numbers), () => []),
        };
    }

    /// <summary>The converter of a collection such as <c>EquatableList&lt;T&gt;</c> usually leaves the items to System.Text.Json.</summary>
    private static Type[] FindItemsOfWrapper(Type type) =>
        !ValueShape.IsLibraryType(type) && type.IsAssignableTo(typeof(IEnumerable)) ? type.GenericTypeArguments : [];

    private (ContractType, Func<IEnumerable<ContractPart>>) DescribeNullable(Type underlying, JsonNumberHandling? numbers) =>
        !underlying.IsEnum && FallbackContracts.IsScalar(underlying)
            ? (new(ContractForm.Scalar, $"{Get(underlying, numbers).Kind}?"), () => [])
            : (new(ContractForm.Nullable, "nullable"), () => [new("value", Get(underlying, numbers))]);

    private ContractType CreateScalar(JsonTypeInfo info, JsonNumberHandling? numbers)
    {
        var owner = info.Converter.GetType().Assembly;
        var isKnown = owner == typeof(JsonSerializer).Assembly || owner == typeof(ContractReader).Assembly;
        var isNumberText = Type.GetTypeCode(info.Type) is >= TypeCode.SByte and <= TypeCode.Decimal
            && (numbers ?? options.NumberHandling).HasFlag(JsonNumberHandling.WriteAsString);

        // A generated context wraps some converters of the application in one of System.Text.Json.
        if (!isKnown || !ValueShape.IsLibraryType(info.Type)) return CreateCustom(info.Type);

        return new(ContractForm.Scalar, info.Type.GetPlainName() + (isNumberText ? " as text" : ""));
    }

    private static ContractType CreateCustom(Type type) => new(ContractForm.Scalar, ContractType.Custom.Kind) { Declaration = type };

    private static ContractType CreateCollection(JsonTypeInfo info, bool isMap)
    {
        var type = info.Type;
        if (ValueShape.IsOneOf(type, typeof(Option<>))) return new(ContractForm.List, "option");

        var pairNames = GetPairNames(info.Options);
        if (isMap && LanguageExtConverters.Contains(info.Converter))
            return new(ContractForm.Map, "list of pairs") { PairNames = pairNames };
        if (info.Kind == JsonTypeInfoKind.None && !ValueShape.IsLibraryType(type))
            return new(isMap ? ContractForm.Map : ContractForm.Set, "custom collection") { Declaration = type, PairNames = pairNames };

        var isList = type.IsInterface
            ? type.Name.Contains("List", StringComparison.Ordinal) || ValueShape.IsOneOf(type, typeof(IImmutableQueue<>))
            : CollectionKind.For(type) is { IsOrdered: true, IsSorted: false };
        var (form, kind) = isMap ? (ContractForm.Map, "map") : isList ? (ContractForm.List, "list") : (ContractForm.Set, "set");

        // Behind an interface, a collection may be written with a CollectionLabel, which the reader of a class does not expect.
        var mayHaveLabel = type.IsInterface && CollectionConverters.Contains(info.Converter);
        return new(form, mayHaveLabel ? $"{kind} ({type.GetPlainName()})" : kind) { PairNames = pairNames };
    }

    /// <remarks>
    /// The values of .NET's own enums are left out, because a new version of .NET can add values.
    /// So is a value that is stored as its number, because every release can read and write it.
    /// </remarks>
    private static IEnumerable<ContractPart> ReadEnumValues(JsonTypeInfo info)
    {
        if (ValueShape.IsLibraryType(info.Type)) yield break;

        foreach (var value in EnumNames.For(info.Type).StoredValues)
        {
            var written = JsonSerializer.SerializeToElement(value.Value, info);
            if (written.ValueKind == JsonValueKind.String && written.ValueEquals(EnumNames.FormatNumber(value.Bits))) continue;

            var meaning = written.ValueKind == JsonValueKind.String ? null : new ContractType(ContractForm.Scalar, value.Name);
            yield return new(written.ToString(), meaning) { Source = $"{info.Type.Name}.{value.Field.Name}", Levels = value.Levels };
        }
    }

    /// <remarks>A unique index refuses commands, so all nodes must have it. Its name sorts after the two parts of any map.</remarks>
    private IEnumerable<ContractPart> ReadTable(Type[] keyAndRow) =>
    [
        new("key", Get(keyAndRow[0])),
        new("value", Get(keyAndRow[1])),
        .. DeclaredIndex.FindAll(keyAndRow[1]).Where(index => index.Definition.IsUnique).Select(index =>
            new ContractPart($"with unique {index.StoredName}", Type: null) { Source = index.Source, Levels = index.Levels }),
    ];

    private IEnumerable<ContractPart> ReadMembers(JsonTypeInfo info) =>
        from property in info.Properties
        where property is { Get: not null, IsExtensionData: false }
        let type = property.CustomConverter is null || CollectionConverters.Contains(property.CustomConverter)
            ? Get(property.PropertyType, property.NumberHandling ?? info.NumberHandling)
            : CreateCustom(property.PropertyType)
        select new ContractPart(property.Name, type)
        {
            Source = $"{info.Type.GetPlainName()}.{(property.AttributeProvider as MemberInfo)?.Name ?? property.Name}",
            Levels = StoredMembers.GetLevels(property),
            Default = StoredMembers.DescribeOmittedValue(info, property),
            TupleNames = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<TupleElementNamesAttribute>() is { } tuples
                ? string.Join(',', tuples.TransformNames)
                : null,
            IsMember = true,
        };

    private IEnumerable<ContractPart> ReadDerivedTypes(JsonTypeInfo info) =>
        from derived in info.PolymorphismOptions?.DerivedTypes ?? []
        let name = TextFormat.Invariant($"{info.PolymorphismOptions!.TypeDiscriminatorPropertyName}={derived.TypeDiscriminator}")
        select CreateCase(name, derived.DerivedType);

    private IEnumerable<ContractPart> ReadCases(ICaseConverter union)
    {
        if (ResultConverters.Contains(union))
            return union.Cases.Select(side => new ContractPart(options.ConvertName(side.Name), Get(side.Type)));

        var cases = union.Cases.Select(one => CreateCase(one.Name, one.Type));
        if (union is not ErrorConverter) return cases;

        // The errors of LanguageExt can contain those of the application.
        var single = Create(ContractForm.Object, "object", new ContractPart(options.ConvertName(nameof(Error.Inner)), Get(typeof(Error))));
        var many = Create(ContractForm.List, "list", new ContractPart("item", Get(typeof(Error))));
        return
        [
            .. cases,
            new(options.ConvertName(nameof(Expected)), single),
            new(options.ConvertName(nameof(Exceptional)), single),
            new(options.ConvertName(ErrorConverter.Many), many),
        ];
    }

    private ContractPart CreateCase(string name, Type type) => new(name, Get(type)) { Source = type.Name, Levels = GetLevels(type) };
}

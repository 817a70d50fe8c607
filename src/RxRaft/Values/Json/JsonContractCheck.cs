using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Finds the members of a type that System.Text.Json would lose, by comparing its contracts with the fields.</summary>
/// <remarks>
/// It is the one check for states, commands, results, queries and filters. A converter of the application is no problem,
/// nor is a member that a constructor or setter may compute. Only values can show whether these are right: see
/// <see cref="ChooseCopyCheck"/>.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal sealed class JsonContractCheck
{
    private const string OrIgnore = ", or mark it with [RaftCache] if it is computed from other members";
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    private static readonly ConditionalWeakTable<JsonSerializerOptions, ConcurrentDictionary<Type, CopyCheck>> Verdicts = [];

    private readonly JsonSerializerOptions options;
    private readonly Assembly[] application;
    private readonly bool refusesCultures;
    private readonly System.Collections.Generic.HashSet<Type> visited = [];
    private readonly List<string> problems = [];
    private bool hasUnprovenMembers;
    private bool runsApplicationCode;

    private JsonContractCheck(JsonSerializerOptions options, bool refusesCultures, Assembly[] application) =>
        (this.options, this.refusesCultures, this.application) = (options, refusesCultures, application);

    /// <summary>Returns one text for each problem, with the path of the member and the remedy.</summary>
    /// <param name="type">The type to check, with all types that it contains.</param>
    /// <param name="options">The options of the serializer.</param>
    /// <param name="path">The beginning of all paths, such as <c>state</c>.</param>
    /// <param name="refusesCultures">Whether a collection that is read back with the order of a culture is a problem.</param>
    /// <param name="application">These are searched for classes that derive from <c>Error</c>.</param>
    public static IReadOnlyList<string> FindProblems(
        Type type, JsonSerializerOptions options, string path, bool refusesCultures, params Assembly[] application) =>
        FindProblems([(type, path)], options, refusesCultures, application);

    /// <summary>Checks several types. One that they share is reported once.</summary>
    public static IReadOnlyList<string> FindProblems(
        IEnumerable<(Type Type, string Path)> roots, JsonSerializerOptions options, bool refusesCultures, Assembly[] application)
    {
        var check = new JsonContractCheck(options, refusesCultures, application);
        foreach (var (type, path) in roots) check.CheckType(type, path);
        return check.problems;
    }

    /// <summary>Joins problems. No attribute can be added to the type of another library, so it also suggests a converter.</summary>
    public static string Describe(IEnumerable<string> problems)
    {
        var text = string.Join("; ", problems);
        return text.Contains(OrIgnore, StringComparison.Ordinal) || text.Contains(nameof(JsonConverter), StringComparison.Ordinal)
            ? $"{text}. For a type that you cannot change, pass JsonSerializerOptions with its JsonConverter to RaftStateMachine"
            : text;
    }

    /// <summary>Returns what the declarations leave open about the values of a type. Thread-safe.</summary>
    public static CopyCheck ChooseCopyCheck(Type type, JsonSerializerOptions options) =>
        Verdicts.GetOrCreateValue(options).GetOrAdd(type, _ =>
        {
            var check = new JsonContractCheck(options, refusesCultures: false, application: []);
            check.CheckType(type, "");
            var restoresAllMembers = check is { problems: [], hasUnprovenMembers: false } && options.ReferenceHandler is null;
            return !restoresAllMembers ? CopyCheck.Content : check.runsApplicationCode ? CopyCheck.EqualsOrContent : CopyCheck.None;
        });

    /// <summary>Returns one text for each derived type that lacks its attribute, from the type's assembly and from another one.</summary>
    private static IEnumerable<string> FindUnlistedTypes(Type type, JsonSerializerOptions options, string path, Assembly other)
    {
        if (type.IsSealed || ValueShape.IsLibraryType(type)) return [];

        var contract = options.GetTypeInfo(type);
        var union = contract.PolymorphismOptions ?? new();
        var hasFallback = union.UnknownDerivedTypeHandling != JsonUnknownDerivedTypeHandling.FailSerialization;
        if (contract.Kind != JsonTypeInfoKind.Object || hasFallback) return [];

        return DeclaredPart.FindDerivedTypes(type, type.Assembly).Union(DeclaredPart.FindDerivedTypes(type, other))
            .Where(derived => !derived.IsAbstract && !union.DerivedTypes.Any(listed => listed.DerivedType == derived))
            .Select(derived => $"{path} can have the type {derived.GetPlainName()}, which is not listed: "
                + $"add [JsonDerivedType(typeof({GetOpenName(derived)}), \"{derived.GetPlainName()}\")] to {GetOpenName(type)}");

        static string GetOpenName(Type named) =>
            named.Name.Split('`') is [var name, _] ? $"{name}<{new string(',', named.GenericTypeArguments.Length - 1)}>" : named.Name;
    }

    /// <summary>Returns whether a property is filled, instead of being replaced, when it is read.</summary>
    public static bool IsPopulated(JsonTypeInfo contract, JsonPropertyInfo property) =>
        (property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling
            ?? contract.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate;

    private void CheckType(Type type, string path)
    {
        if (!visited.Add(type) || LanguageTypes.IsFSharpUnit(type)) return;

        try
        {
            if (!options.TryGetTypeInfo(type, out var contract))
            {
                problems.Add($"{path} has no JSON contract, and this program makes none by reflection: "
                    + $"{TypeNotKeptException.DescribeListing(type)}, and pass its Options to the state machine, "
                    + "as in RaftStateMachine<...>(MyContext.Default.Options)");
                return;
            }

            var isBuiltIn = contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
            if (isBuiltIn && Nullable.GetUnderlyingType(type) is { } underlying) CheckType(underlying, path);
            else if (isBuiltIn && LanguageTypes.FindOptionValue(type) is { } value) CheckOption(value, path);
            else if (isBuiltIn && FindUnsupportedUnion(type) is { } refusal) problems.Add($"{path} {refusal}");
            else if (contract.Kind == JsonTypeInfoKind.Object) CheckObject(contract, path);
            else if (contract.Kind != JsonTypeInfoKind.None) CheckCollection(contract, path);
            else if (isBuiltIn && FindUnsupported(type) is { } problem) problems.Add($"{path} {problem}");
            else if (contract.Converter is ICaseConverter union) CheckCases(union, path);
            else if (contract.Converter is ITableConverter) CheckTable(type, path);
            else if (LanguageExtConverters.Contains(contract.Converter)) CheckLanguageExt(contract, path);
            else if (CollectionConverters.Contains(contract.Converter))
                CheckItems(contract, type.GenericTypeArguments is [var key, _] ? key : null, type.GenericTypeArguments[^1], path);
            else runsApplicationCode |= !isBuiltIn && !IsOwn(contract.Converter.GetType());
        }
        catch (TypeNotKeptException failure)
        {
            problems.Add($"{path} cannot be checked. {failure.Message}");
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            problems.Add($"{path} cannot be read back: use another type, or add a JsonConverter ({failure.Message})");
        }
    }

    /// <summary>Returns whether a type or converter belongs to a package of RxRaft. Any other may round or shorten a value.</summary>
    public static bool IsOwn(Type type) =>
        type.Assembly.GetName().Name is "RxRaft" or "RxRaft.Core" or "RxRaft.Coordination" or "RxRaft.DistributedLock" or "RxRaft.Orleans";

    /// <summary>Returns whether a type may have hand-written accessors or constructors of the application.</summary>
    private static bool IsOfApplication(Type type) => !IsOwn(type) && !CollectionKind.IsOfLibrary(type) && !LanguageTypes.IsFSharp(type);

    /// <summary>Returns whether reading a property may change a value: by adding to a default, or in a setter or constructor.</summary>
    /// <remarks>Extension data may have the name of another member. A native program lacks the mark of a generated setter.</remarks>
    private static bool RunsCodeWhenRead(JsonTypeInfo contract, JsonPropertyInfo property) =>
        property.IsExtensionData || IsPopulated(contract, property)
        || (property.AttributeProvider is PropertyInfo { SetMethod: var setter }
            && (setter is null || (!KeptTypes.IsNative && !setter.IsDefined(typeof(CompilerGeneratedAttribute)))));

    /// <summary>Explains why System.Text.Json cannot restore a type that it writes as a whole; null if it can.</summary>
    private static string? FindUnsupported(Type type) =>
        type.IsVariableBoundArray ? "has several dimensions: use an array of arrays"
        : type == typeof(object) ? "is declared as object, so it is read back as a JsonElement: declare it with its real type"
        : type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(MemberInfo)) ? "is code, not data: use a name or an enum"
        : null;

    /// <remarks>System.Text.Json 11 writes no name for the case of a C# union.</remarks>
    private static string? FindUnsupportedUnion(Type type) =>
        LanguageTypes.IsCSharpUnion(type)
            ? $"is the union {type.Name}, whose case would be stored without a name, so another release could read it as another case: "
                + "use an abstract or closed record, and list its cases with [JsonDerivedType], "
                + "or add a JsonConverter that writes the name of the case"
        : LanguageTypes.IsFSharpUnion(type)
            ? "is an F# union: add the package FSharp.SystemTextJson, and pass "
                + "JsonFSharpOptions.Default().WithTypes(JsonFSharpTypes.Minimal).ToJsonSerializerOptions() "
                + "to the constructor of RaftStateMachine"
        : null;

    private void CheckOption(Type value, string path)
    {
        hasUnprovenMembers |= !value.IsValueType;       // Some None and Some null are read back as None
        CheckType(value, path);
    }

    private void CheckCases(ICaseConverter union, string path)
    {
        foreach (var (name, type) in union.Cases) CheckType(type, $"({path} as {name})");
        if (union is not ErrorConverter errors) return;

        // By name, because a test may have two releases of the errors in one assembly.
        problems.AddRange(application.SelectMany(assembly => DeclaredPart.FindDerivedTypes(errors.Type, assembly))
            .Where(error => error is { IsAbstract: false, IsNestedPrivate: false })
            .ExceptBy(union.Cases.Select(listed => listed.Type.Name), error => error.Name)
            .Select(error => $"{path} can have the type {error}, which is not listed: {ErrorConverter.DescribeListing(error)}"));
    }

    private void CheckCollection(JsonTypeInfo contract, string path)
    {
        if (contract.Type.IsGenericType && Stacks.Contains(contract.Type.GetGenericTypeDefinition()))
            problems.Add($"{path} is a stack, which is read back in reverse order: use a list");
        problems.AddRange(DataMember.FindAll(contract.Type)
            .Where(member => member is { IsAutoProperty: true, Property.SetMethod.IsPublic: true })
            .Select(member => $"{path}.{member.Name} belongs to a collection, of which only the items are written: move it out{OrIgnore}"));
        if (contract.KeyType is { } key && options.GetTypeInfo(key) is var keyContract
            && (keyContract.Kind != JsonTypeInfoKind.None || LanguageExtConverters.Contains(keyContract.Converter)))
            problems.Add($"{path} has keys of type {key.Name}, which cannot be JSON names: "
                + (LanguageTypes.IsFSharp(contract.Type) ? "use the package FSharp.SystemTextJson" : "use an ImmutableDictionary"));
        CheckItems(contract, contract.KeyType, contract.ElementType!, path);
    }

    /// <param name="key">Null unless the collection is a dictionary.</param>
    private void CheckItems(JsonTypeInfo contract, Type? key, Type item, string path)
    {
        CheckEmptyCollection(contract, key is null ? "[]" : "{}", path);
        if (key is not null) CheckKey(key, $"{path}[].Key");
        CheckType(item, $"{path}[]");
    }

    /// <remarks>A converter may return the same instance again, as for a smart enum. A native program cannot see an override.</remarks>
    private void CheckKey(Type key, string path)
    {
        CheckType(key, path);
        if (KeptTypes.IsNative || key.IsAbstract || options.GetTypeInfo(key).Kind == JsonTypeInfoKind.None) return;

        var isCompared = key.GetInterfaces().Any(parent => parent.Name.StartsWith(nameof(IComparable), StringComparison.Ordinal));
        if (!isCompared && key.GetMethod(nameof(GetHashCode), [])?.DeclaringType == typeof(object))
            problems.Add($"{path} has the type {key.Name}, which compares references, so a copy would not be found: use a record");
    }

    private void CheckTable(Type table, string path)
    {
        var (key, row) = (table.GenericTypeArguments[0], table.GenericTypeArguments[1]);
        CheckType(key, $"{path}[].Key");
        CheckType(row, $"{path}[]");
        try
        {
            _ = (KeyEncoding.For(key), DeclaredIndex.FindAll(row));
        }
        catch (NotSupportedException failure)
        {
            problems.Add($"{path} is a table, and {failure.Message}");
        }
    }

    private void CheckLanguageExt(JsonTypeInfo contract, string path)
    {
        CheckEmptyCollection(contract, "[]", path);
        foreach (var item in LanguageExtConverters.GetItemTypes(contract.Type)) CheckType(item, $"{path}[]");
    }

    /// <summary>An empty collection shows whether one can be created at all, and with which comparer.</summary>
    private void CheckEmptyCollection(JsonTypeInfo contract, string json, string path)
    {
        var empty = JsonSerializer.Deserialize(json, contract);
        if (refusesCultures && ValueDigest.Inspect(empty, path).MachineDependence is { } dependence) problems.Add(dependence);
    }

    private void CheckObject(JsonTypeInfo contract, string path)
    {
        var type = contract.Type;
        if (contract.PolymorphismOptions is not null) problems.AddRange(FindUnlistedTypes(type, options, path, type.Assembly));
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes.Where(derived => derived.DerivedType != type) ?? [])
            if (derived.TypeDiscriminator is null)
                problems.Add($"{path} loses its type {derived.DerivedType.Name}: give its [JsonDerivedType] a type discriminator");
            else CheckType(derived.DerivedType, $"({path} as {derived.DerivedType.Name})");

        // A generated contract names no constructor for a struct with init accessors.
        if (contract.CreateObject is not null || type.IsValueType
            || (!type.IsAbstract && contract.ConstructorAttributeProvider is not null))
            CheckMembers(contract, path);
        else if (ValueShape.IsOneOf(type, typeof(ICommand<,>)))
            problems.Add($"{path} can be several commands: declare it as ICommand<{type.GenericTypeArguments[0].Name}>");
        else if (contract.PolymorphismOptions is null)
            problems.Add(type.IsAbstract
                ? $"{path} has the abstract type {type.Name}: list its derived types with [JsonDerivedType]"
                : $"{path} cannot be created: mark a constructor of {type.Name} with [JsonConstructor], or add a JsonConverter for it");
    }

    private void CheckMembers(JsonTypeInfo contract, string path)
    {
        var parameters = contract is { CreateObject: null, ConstructorAttributeProvider: MethodBase constructor }
            ? constructor.GetParameters()
            : [];
        foreach (var parameter in parameters)
            if (!contract.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position))
                problems.Add($"{path}.{parameter.Name} is a constructor parameter without a property: add one of the same name and type");

        var restored = contract.Properties.Where(property => IsRestored(contract, property)).ToList();
        foreach (var property in restored.Where(property => property.CustomConverter is null && !property.IsExtensionData))
            CheckType(property.PropertyType, $"{path}.{GetName(property)}");

        problems.AddRange(restored.Where(property => StoredMembers.LacksDefault(contract, property)).Select(property =>
            $"{path}.{GetName(property)} has a [FeatureLevel], so it is null in the data of other levels: declare it as nullable, "
            + "or as a property with an initial value"));
        problems.AddRange(restored.Where(property => StoredMembers.HasChangingDefault(contract, property))
            .Select(property => $"{path}.{GetName(property)} has a [FeatureLevel], so its default must be constant: use null instead"));

        var members = DataMember.FindAll(contract.Type);
        var unrestored = members.Where(member => !restored.Any(property => member.HasName(GetName(property)))).ToList();
        hasUnprovenMembers |= !unrestored.TrueForAll(member => IsSetForError(contract.Type, member))
            || restored.Exists(property => StoredMembers.MayBeLost(contract, property));
        runsApplicationCode |= restored.Exists(property => property.CustomConverter is { } custom && !IsOwn(custom.GetType()))
            || (IsOfApplication(contract.Type) && restored.Exists(property => RunsCodeWhenRead(contract, property)));

        if (IgnoredMembers.MayRestoreAnyField(contract, members)) return;

        foreach (var member in unrestored)
            if (FindLoss(contract.Type, member, parameters.Length > 0, restored.Count == 0) is { } loss)
                problems.Add($"{path}.{member.Name} {loss}");
    }

    /// <summary>Whether a member is inherited from an error of LanguageExt, and so is set by the only constructor.</summary>
    private static bool IsSetForError(Type type, DataMember member) =>
        ErrorConverter.IsLibraryError(member.Field.DeclaringType!) && type.GetConstructors(Instance).Length == 2;   // one copies a record

    /// <summary>Explains how a member that is not read from JSON loses its value; null if it may be computed.</summary>
    private static string? FindLoss(Type type, DataMember member, bool hasParameters, bool isNothingRestored)
    {
        if (member.IsIgnoredByJson)
            return $"has [JsonIgnore] and cannot be stored: make it a public property with an init accessor, or remove that mark{OrIgnore}";
        if (member.Field is { IsPublic: true, IsInitOnly: false }) return $"is a field: add [JsonInclude]{OrIgnore}";

        // A public property is missing from the contract only if a resolver has removed it on purpose.
        if (member.Property is { SetMethod: { } setter } property)
            return setter.IsPublic && property.GetMethod?.IsPublic == true
                ? null
                : $"has no public getter and setter: add [JsonInclude]{OrIgnore}";

        if (hasParameters) return null;

        var isSetByUnusedConstructor = type.GetConstructors(Instance).SelectMany(constructor => constructor.GetParameters())
            .Any(parameter => member.HasName(parameter.Name) || (isNothingRestored && parameter.ParameterType != type));
        if (isSetByUnusedConstructor)
            return $"is set by a constructor that is not used for JSON: add [JsonConstructor] to it, or a JsonConverter for {type.Name}";

        return member is { IsAutoProperty: true, MayBeCache: false, Field.FieldType: { IsClass: true } fieldType }
            && fieldType.Namespace == typeof(List<>).Namespace
                ? $"is a collection without a setter: add an init accessor{OrIgnore}"
                : null;
    }

    public static bool IsRestored(JsonTypeInfo contract, JsonPropertyInfo property) =>
        property.Get is not null
        && (property.Set is not null || property.AssociatedParameter is not null || IsPopulated(contract, property));

    public static string GetName(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.Name.Trim('_') ?? property.Name;
}

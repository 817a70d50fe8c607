using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>What a state machine can observe of a collection besides its items: its class, its order and its comparers.</summary>
/// <remarks>There is one instance for each type. Thread-safe.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2062", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2080", Justification = Trimming.KeptMembers)]
internal sealed class CollectionKind
{
    public const string ListName = "List";

    /// <summary>The name of the classes that no program can name: queries, iterators, collection expressions; also views.</summary>
    public const string SequenceName = "Sequence";

    /// <summary>How <see cref="DescribeComparer"/> names <see cref="StringComparer.OrdinalIgnoreCase"/>.</summary>
    public const string IgnoreCase = nameof(StringComparer.OrdinalIgnoreCase);

    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<Type, CollectionKind> Kinds = new();

    private readonly PropertyInfo? wrapped;

    /// <summary>For the keys of a dictionary, the field with that dictionary, whose comparer <c>Contains</c> uses.</summary>
    private readonly FieldInfo? owner;

    private readonly ComparerProperty? keyComparer;
    private readonly ComparerProperty? valueComparer;

    /// <summary>The type of the keys if the collection is sorted by code of the application; otherwise null.</summary>
    private readonly Type? inspectedKey;

    /// <summary>The class of .NET or LanguageExt that has the behaviour: the type itself, or one from which it is derived.</summary>
    private readonly Type? libraryClass;

    // Without these members, a trimmed or native program would not see comparers, and lose them in snapshots without an error.
    [DynamicDependency("Comparer", typeof(System.Collections.Generic.HashSet<>))]
    [DynamicDependency("Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("Comparer", typeof(OrderedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedSet<>))]
    [DynamicDependency("Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedList<,>))]
    [DynamicDependency("Comparer", typeof(ConcurrentDictionary<,>))]
    [DynamicDependency("Comparer", typeof(FrozenSet<>))]
    [DynamicDependency("Comparer", typeof(FrozenDictionary<,>))]
    [DynamicDependency("Comparer", typeof(KeyedCollection<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableHashSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedDictionary<,>))]
    [DynamicDependency("ValueComparer", typeof(ImmutableDictionary<,>))]
    [DynamicDependency("ValueComparer", typeof(ImmutableSortedDictionary<,>))]
    [DynamicDependency("Dictionary", typeof(ReadOnlyDictionary<,>))]
    [DynamicDependency("Set", typeof(ReadOnlySet<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Dictionary<,>.KeyCollection))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(OrderedDictionary<,>.KeyCollection))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(SortedDictionary<,>.KeyCollection))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(ReadOnlyDictionary<,>.KeyCollection))]
    private CollectionKind(Type type)
    {
        libraryClass = FindLibraryClass(type);
        IsLibraryClass = IsOfLibrary(type);
        Name = type.IsArray ? nameof(System.Array)
            : !IsLibraryClass ? GetName(type)
            : libraryClass is null || IsView(libraryClass) ? SequenceName
            : GetName(libraryClass);
        IsPlainList = IsLibraryClass && Name is nameof(System.Array) or ListName or nameof(ReadOnlyCollection<>) or SequenceName;

        if (libraryClass is not null)
        {
            if (KeptTypes.IsNative && libraryClass is { IsNested: true, Name: "Builder" }) throw new TypeNotKeptException(type);
            if (libraryClass is { IsNested: true, Name: "KeyCollection" })
                owner = libraryClass.GetFields(Instance).FirstOrDefault(field => field.FieldType.IsAssignableTo(typeof(IEnumerable)));
            IsSorted = IsLanguageExt ? GetName(libraryClass) is "LanguageExt.Map" or "LanguageExt.Set" : IsNamed("Sorted");
            keyComparer = ComparerProperty.Find(libraryClass, "KeyComparer") ?? ComparerProperty.Find(libraryClass, "Comparer");
            valueComparer = ComparerProperty.Find(libraryClass, "ValueComparer");
            var key = !IsSorted ? null : IsLanguageExt ? libraryClass.GenericTypeArguments[HasTypeClass ? 1 : 0] : keyComparer?.ItemType;
            inspectedKey = key is null || CultureDependence.IsSimpleKey(key) ? null : key;
            if (ValueShape.IsOneOf(libraryClass, typeof(ReadOnlyDictionary<,>))) wrapped = libraryClass.GetProperty("Dictionary", Instance);
            if (ValueShape.IsOneOf(libraryClass, typeof(ReadOnlySet<>))) wrapped = libraryClass.GetProperty("Set", Instance);
        }

        IsOrdered = IsSorted || IsPlainList || HasOrder(type);
    }

    /// <summary>The name of the class without its type arguments, such as <c>ImmutableList</c> or <c>LanguageExt.Seq</c>.</summary>
    public string Name { get; }

    /// <summary>Whether the class belongs to .NET, to LanguageExt or to the compiler.</summary>
    public bool IsLibraryClass { get; }

    /// <summary>Whether it is an array, a list or a read-only view of one. Behind an interface, these differ only in casts.</summary>
    public bool IsPlainList { get; }

    public bool IsImmutableList => IsLibraryClass && Name is nameof(ImmutableList) or nameof(ImmutableArray);

    /// <summary>Whether a comparer determines the order.</summary>
    public bool IsSorted { get; }

    /// <summary>Whether the order of the items is part of the value. That of a hash table is not.</summary>
    public bool IsOrdered { get; }

    /// <summary>Whether the collection finds or sorts its items with a comparer.</summary>
    public bool HasKeys => keyComparer is not null || (IsLanguageExt && IsNamed("Map", "Set"));

    /// <summary>Whether it is the result of <c>AsReadOnly()</c> for a dictionary or a set.</summary>
    public bool IsWrapper => wrapped is not null;

    private bool IsLanguageExt => libraryClass is not null && ValueShape.IsInNamespace(libraryClass, nameof(LanguageExt));

    /// <summary>The collections of LanguageExt have no comparer. The first type argument can be a type class that replaces it.</summary>
    private bool HasTypeClass => IsLanguageExt && libraryClass!.GenericTypeArguments.Length == (IsNamed("Map") ? 3 : 2);

    public static CollectionKind For(Type type) => Kinds.GetOrAdd(type, static type => new(type));

    /// <inheritdoc cref="IsLibraryClass"/>
    /// <remarks>The compiler's classes are known by their names, because a native program keeps no attributes of them.</remarks>
    public static bool IsOfLibrary(Type type) => ValueShape.IsLibraryType(type) || type.IsAssignableTo(typeof(IRowRange))
        || type.Name.StartsWith("<>", StringComparison.Ordinal) || (type.IsNested && type.Name.StartsWith('<'));

    /// <summary>Returns the collection behind one that <see cref="IsWrapper"/>.</summary>
    public object Unwrap(object collection) => wrapped!.GetValue(collection)!;

    /// <summary>Names the comparers of a collection; null if they are the default ones, or ordinal.</summary>
    public string? DescribeComparer(object collection) => owner?.GetValue(collection) is { } dictionary
        ? For(dictionary.GetType()).DescribeComparer(dictionary)
        : (keyComparer?.Describe(collection), valueComparer?.Describe(collection)) switch
        {
            (var keys, null) => keys,
            (var keys, var values) => $"{keys ?? "default"} for keys and {values} for values",
        };

    /// <summary>Explains why a collection would behave differently under another culture, and what to write instead.</summary>
    /// <returns>The rest of a sentence that begins with the name of the collection; null if it does not depend on a culture.</returns>
    public string? FindCultureDependence(object collection)
    {
        if (inspectedKey is not null && AreKeysOrderedByCulture(collection, inspectedKey)) return DescribeCultureInKeys(inspectedKey);
        if (IsLanguageExt && HasKeys) return FindCultureDependenceOfLanguageExt(libraryClass!.GenericTypeArguments);
        if (keyComparer is null || !CultureDependence.IsFoundIn(keyComparer.Read(collection), keyComparer.ItemType)) return null;

        // For such keys, the default order has used the culture for the text of its exception.
        var keys = KeyComparers.For(keyComparer.ItemType);
        if (!keys.IsComparable && keys.DefaultOrder.Equals(keyComparer.Read(collection)))
            return $"has keys without an order ({GetName(keyComparer.ItemType)}): "
                + "implement IComparable, with a CompareTo that calls string.CompareOrdinal, or use a collection that is not sorted";

        return keyComparer.ItemType == typeof(string)
            ? $"compares its keys by culture, which differs between machines: create the {Name} with StringComparer.Ordinal"
            : DescribeCultureInKeys(keyComparer.ItemType);
    }

    private bool AreKeysOrderedByCulture(object collection, Type key)
    {
        var items = ((IEnumerable)collection).Cast<object>();
        var keys = IsNamed("Set") ? items : items.Select(entry => ValueShape.For(entry.GetType()).Members[0].Read(entry));
        var comparer = HasTypeClass ? Activator.CreateInstance(libraryClass!.GenericTypeArguments[0]) : keyComparer?.Read(collection);
        return CultureDependence.IsFoundInKeys(keys, comparer, key);
    }

    private string? FindCultureDependenceOfLanguageExt(Type[] arguments)
    {
        var key = arguments[HasTypeClass ? 1 : 0];
        var depends = HasTypeClass
            ? CultureDependence.IsFoundInTypeClass(arguments[0], key)
            : IsSorted && CultureDependence.IsFoundInDefaultOrder(key);
        if (!depends) return null;

        var replacement = IsNamed("Map") ? "ImmutableSortedDictionary" : "ImmutableSortedSet";
        return key == typeof(string)
            ? $"compares its keys by culture, which differs between machines: use an {replacement} with StringComparer.Ordinal"
            : DescribeCultureInKeys(key);
    }

    private static string DescribeCultureInKeys(Type key) =>
        $"compares the strings in its keys ({GetName(key)}) by culture, which differs between machines: "
        + "use a record as the key, with a CompareTo that calls string.CompareOrdinal, or a collection that is not sorted";

    /// <summary>An unknown collection counts as unordered: it may be a hash table.</summary>
    private bool HasOrder(Type type)
    {
        bool Implements(params Type[] interfaces) => type.GetInterfaces().Any(implemented => ValueShape.IsOneOf(implemented, interfaces));

        if (IsLanguageExt) return !HasKeys;
        if (IsNamed("Ordered", "Queue", "Stack", "LinkedList")) return true;
        return Implements(typeof(IList<>), typeof(IReadOnlyList<>))
            && !Implements(typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IReadOnlyDictionary<,>));
    }

    private bool IsNamed(params string[] words) =>
        libraryClass is not null && words.Any(word => libraryClass.Name.Contains(word, StringComparison.Ordinal));

    /// <summary>Skips the classes of the application, and hidden ones such as those behind <c>FrozenSet</c>.</summary>
    private static Type? FindLibraryClass(Type? type) =>
        type is null || type.IsArray || !type.IsAssignableTo(typeof(IEnumerable)) ? null
        : ValueShape.IsLibraryType(type) && (type.IsGenericType ? type.GetGenericTypeDefinition() : type).IsVisible ? type
        : FindLibraryClass(type.BaseType);

    /// <summary>Whether a class shows a part of another collection: the keys or values of a dictionary, or a segment of an array.</summary>
    private static bool IsView(Type type) =>
        type is { IsNested: true, Name: "KeyCollection" or "ValueCollection" } || ValueShape.IsOneOf(type, typeof(ArraySegment<>));

    private static string GetName(Type type) =>
        (ValueShape.IsInNamespace(type, nameof(LanguageExt)) ? "LanguageExt." : "") + type.GetPlainName();

    /// <summary>A property of a collection that returns an <c>IComparer</c> or an <c>IEqualityComparer</c>.</summary>
    private sealed class ComparerProperty(PropertyInfo property)
    {
        private readonly object defaultComparer = ValueShape.IsOneOf(property.PropertyType, typeof(IComparer<>))
            ? KeyComparers.For(property.PropertyType.GenericTypeArguments[0]).DefaultOrder
            : KeyComparers.For(property.PropertyType.GenericTypeArguments[0]).DefaultEquality;

        public Type ItemType { get; } = property.PropertyType.GenericTypeArguments[0];

        public static ComparerProperty? Find(Type type, string name) =>
            type.GetProperty(name) is { } property
            && ValueShape.IsOneOf(property.PropertyType, typeof(IComparer<>), typeof(IEqualityComparer<>))
                ? new(property)
                : null;

        public object Read(object collection) => property.GetValue(collection) ?? defaultComparer;

        public string? Describe(object collection) => Read(collection) switch
        {
            var comparer when comparer.Equals(defaultComparer) || comparer.Equals(StringComparer.Ordinal) => null,
            var comparer when comparer.Equals(StringComparer.OrdinalIgnoreCase) => IgnoreCase,
            var comparer => comparer.GetType().GetPlainName() + " (custom)",
        };
    }
}

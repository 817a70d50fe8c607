using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Text.Json;
using LanguageExt.ClassInstances;

namespace RxRaft.Tests;

/// <summary>A declared type, and a way to create its values.</summary>
/// <param name="Text">The classes and comparers of the values, for a failure message.</param>
/// <param name="Create">Gives the same value for the same random numbers, unless that depends on the culture.</param>
internal sealed record GeneratedType(Type Type, string Text, Func<Random, object?> Create);

/// <summary>Generates nested types of states: collections of all kinds, with all comparers, declared as any of their interfaces.</summary>
internal sealed class GeneratedTypes(Random random)
{
    /// <summary>Cultures disagree about their order, and about which of them are equal.</summary>
    public static readonly string[] Texts = ["a", "A", "B", "t", "z", "i", "I", "\u00E9", "e\u0301", "a2", "a10", "a02", ""];

    private static readonly GeneratedType Text = Choice(Texts);

    private static readonly GeneratedType[] Keys =
    [
        Text, Text, Text, Choice(3, 1, 2, -7), Choice([.. Texts.Select(text => (1, text))]),
        Choice([.. Texts.Select(text => new OrdinalKey(text))]), Choice([.. Texts.Select(text => new CultureKey(text))]),
    ];

    private static readonly GeneratedType[] Scalars =
    [
        Text, Choice(0, 1), Choice(1.0m, 1.00m), Choice(0.0, -0.0),
        Choice(DateTime.UnixEpoch, new DateTime(2000, 1, 1), DateTime.UnixEpoch.AddDays(1), DateTime.UnixEpoch.ToLocalTime()),
        Choice(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.ToOffset(new(2, 0, 0))),
        Choice<JsonElement?>(null, JsonElement.Parse("null"), JsonElement.Parse("""{ "b": [null], "a": 1.0 }""")),
    ];

    private static readonly Type[] Interfaces =
    [
        typeof(IEnumerable<>), typeof(ICollection<>), typeof(IList<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>),
        typeof(IImmutableList<>), typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IImmutableSet<>), typeof(IDictionary<,>),
        typeof(IReadOnlyDictionary<,>), typeof(IImmutableDictionary<,>),
    ];

    /// <summary>Returns some values of a type of keys.</summary>
    public static object?[] GetSamples(Type key) => Keys.FirstOrDefault(generated => generated.Type == key) is { } found
        ? [.. Enumerable.Range(0, 30).Select(seed => found.Create(new(seed))).Distinct()]
        : [];

    public GeneratedType Next(int depth) => depth == 0 ? Pick(Scalars) : random.Next(8) switch
    {
        0 => Invoke(nameof(CreateWrapper), Next(depth - 1)),
        1 or 2 => Invoke(nameof(CreateList), Next(depth - 1)),
        3 or 4 => Invoke(nameof(CreateSet), Pick(Keys)),
        _ => Invoke(nameof(CreateDictionary), Pick(Keys), Next(depth - 1)),
    };

    private GeneratedType CreateWrapper<T>(GeneratedType item) => Pick(
        Wrap<T, Box<T>>(item, value => new(value)), Wrap<T, (int, T)>(item, value => (1, value)), Wrap<T, Option<T>>(item, Optional));

    private GeneratedType CreateList<T>(GeneratedType item)
    {
        GeneratedType From<TList>(Func<T[], TList> create) => Collect(item, create);

        return Pick(
            () => From(items => items), () => From(items => items.ToList()), () => From(items => items.ToList().AsReadOnly()),
            () => From(items => items.ToImmutableArray()), () => From(items => items.ToImmutableList()),
            () => From(items => new Queue<T>(items)), () => From(items => new Stack<T>(items)),
            () => From(items => new LinkedList<T>(items)),
            () => From(ImmutableQueue.CreateRange), () => From(items => toSeq(items)), () => From(items => new Lst<T>(items)),
            () => From<IReadOnlyList<T>>(items => [.. items]), () => From(items => items.Where(_ => true)))();
    }

    private GeneratedType CreateSet<T>(GeneratedType key)
    {
        var (order, equality, name) = PickComparers<T>();
        GeneratedType From<TSet>(Func<T[], TSet> create) => Collect(key with { Text = $"{key.Text}, {name}" }, create);

        return Pick(
            () => From(items => items.ToHashSet(equality())), () => From(items => items.ToHashSet(equality()).AsReadOnly()),
            () => From(items => items.ToImmutableHashSet(equality())), () => From(items => items.ToFrozenSet(equality())),
            () => From(items => new SortedSet<T>(items, order())), () => From(items => new SortedSet<T>(items, order()).AsReadOnly()),
            () => From(items => items.ToImmutableSortedSet(order())), () => From(items => toSet(items)),
            () => From(items => toHashSet(items)),
            () => typeof(T) == typeof(string)
                ? From(items => new Set<OrdStringOrdinal, string>(items.Cast<string>()))
                : From(items => items.ToImmutableSortedSet(order())))();
    }

    private GeneratedType CreateDictionary<TKey, TValue>(GeneratedType key, GeneratedType value) where TKey : notnull
    {
        var (order, equality, name) = PickComparers<TKey>();
        var pair = new GeneratedType(
            typeof((TKey, TValue)), $"{key.Text}, {value.Text}, {name}", from => ((TKey)key.Create(from)!, (TValue)value.Create(from)!));
        GeneratedType From<TMap>(Func<(TKey Key, TValue Value)[], TMap> create) => Collect(pair, create);
        Dictionary<TKey, TValue> Hash((TKey, TValue)[] pairs) => Fill(new Dictionary<TKey, TValue>(equality()), pairs);
        SortedDictionary<TKey, TValue> Sort((TKey, TValue)[] pairs) => Fill(new SortedDictionary<TKey, TValue>(order()), pairs);
        static TMap Fill<TMap>(TMap map, (TKey, TValue)[] pairs) where TMap : IDictionary<TKey, TValue>
        {
            foreach (var (name, content) in pairs) map[name] = content;
            return map;
        }

        return Pick(
            () => From(Hash), () => From(pairs => Hash(pairs).AsReadOnly()),
            () => From(Sort), () => From(pairs => Sort(pairs).AsReadOnly()),
            () => From(pairs => Hash(pairs).ToImmutableDictionary(equality())),
            () => From(pairs => Hash(pairs).ToFrozenDictionary(equality())),
            () => From(pairs => Sort(pairs).ToImmutableSortedDictionary(order())),
            () => From(pairs => Fill(new SortedList<TKey, TValue>(order()), pairs)),
            () => From(pairs => Fill(new OrderedDictionary<TKey, TValue>(equality()), pairs)),
            () => From(pairs => Fill(new ConcurrentDictionary<TKey, TValue>(equality()), pairs)),
            () => From(pairs => Map<TKey, TValue>().AddOrUpdateRange(pairs)),
            () => From(pairs => HashMap<TKey, TValue>().AddOrUpdateRange(pairs)))();
    }

    /// <summary>The comparers are functions, because the current culture counts when a value is created.</summary>
    private (Func<IComparer<T>?> Order, Func<IEqualityComparer<T>?> Equality, string Name) PickComparers<T>()
    {
        var (name, create) = typeof(T) != typeof(string) ? ("default", () => null) : Pick<(string, Func<StringComparer?>)>(
            ("default", () => null), ("ordinal", () => StringComparer.Ordinal), ("ordinal", () => StringComparer.Ordinal),
            ("ordinal", () => StringComparer.Ordinal), ("ignore case", () => StringComparer.OrdinalIgnoreCase),
            ("ignore case", () => StringComparer.OrdinalIgnoreCase), ("culture", () => StringComparer.CurrentCultureIgnoreCase),
            ("numeric", () => StringComparer.Create(CultureInfo.InvariantCulture, CompareOptions.NumericOrdering)));
        return random.Next(10) > 0
            ? (() => create() as IComparer<T>, () => create() as IEqualityComparer<T>, name)
            : (() => Comparer<T>.Create((left, right) => string.CompareOrdinal($"{right}", $"{left}")),
                () => EqualityComparer<T>.Create((left, right) => $"{left}".Length == $"{right}".Length, _ => 0), "custom");
    }

    private GeneratedType Collect<TItem, TCollection>(GeneratedType item, Func<TItem[], TCollection> create)
    {
        var interfaces = typeof(TCollection).GetInterfaces()
            .Where(type => type.IsGenericType && Interfaces.Contains(type.GetGenericTypeDefinition()))
            .OrderBy(type => type.ToString(), StringComparer.Ordinal).ToArray();
        var declared = interfaces.Length == 0 || random.Next(2) == 0 ? typeof(TCollection) : Pick(interfaces);
        return new(declared, $"{typeof(TCollection).Name}<{item.Text}> as {declared.Name}", from =>
            create([.. Enumerable.Range(0, from.Next(6)).Select(_ => (TItem)item.Create(from)!)]));
    }

    private static GeneratedType Wrap<T, TWrapper>(GeneratedType item, Func<T, TWrapper> wrap) =>
        new(typeof(TWrapper), $"{typeof(TWrapper).Name}<{item.Text}>", from => wrap((T)item.Create(from)!));

    private static GeneratedType Choice<T>(params T[] values) => new(typeof(T), typeof(T).Name, from => values[from.Next(values.Length)]);

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private GeneratedType Invoke(string method, params GeneratedType[] parts) =>
        (GeneratedType)typeof(GeneratedTypes).GetMethod(method, BindingFlags.Instance | BindingFlags.NonPublic)!
            .MakeGenericMethod([.. parts.Select(part => part.Type)]).Invoke(this, [.. parts])!;

    internal sealed record Box<T>(T Value);

    private sealed record OrdinalKey(string Name) : IComparable<OrdinalKey>
    {
        public int CompareTo(OrdinalKey? other) => string.CompareOrdinal(Name, other!.Name);
    }

    private sealed record CultureKey(string Name) : IComparable<CultureKey>
    {
        public int CompareTo(CultureKey? other) => Comparer<string>.Default.Compare(Name, other!.Name);
    }
}

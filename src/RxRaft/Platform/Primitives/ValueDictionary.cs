using System.Collections;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;

namespace RxRaft;

/// <summary>Shows a map as a dictionary of .NET, in the order of its keys. It is compared by value.</summary>
internal sealed class ValueDictionary<TKey, TValue>(IEnumerable<(TKey, TValue)> pairs) : IReadOnlyDictionary<TKey, TValue>
{
    private readonly Map<Ascending<TKey>, TKey, TValue> map = new(pairs);

    public int Count => map.Count;

    public IEnumerable<TKey> Keys => map.Keys;

    public IEnumerable<TValue> Values => map.Values;

    public TValue this[TKey key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException($"There is no key {key}");

    public bool ContainsKey(TKey key) => map.ContainsKey(key);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        var found = map.Find(key);
        value = found.IfNoneUnsafe(default(TValue));
        return found.IsSome;
    }

    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator()
    {
        foreach (var (key, value) in map) yield return new(key, value);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override bool Equals(object? obj) =>
        obj is ValueDictionary<TKey, TValue> other && Keys.SequenceEqual(other.Keys) && Values.SequenceEqual(other.Values);

    public override int GetHashCode() => Count;

    public override string ToString() => $"[{string.Join(", ", this.Select(pair => $"{pair.Key}: {pair.Value}"))}]";
}

/// <summary>Creates a <see cref="ValueDictionary{TKey, TValue}"/>.</summary>
internal static class ValueDictionaryExtensions
{
    public static IReadOnlyDictionary<NodeId, T> ToValueDictionary<T>(this Map<Ascending<NodeId>, NodeId, T> map) =>
        new ValueDictionary<NodeId, T>(map);

    public static IReadOnlyDictionary<TKey, TValue> ToValueDictionary<TKey, TValue>(this IReadOnlyDictionary<TKey, TValue> pairs) =>
        pairs as ValueDictionary<TKey, TValue> ?? new(pairs.Select(pair => (pair.Key, pair.Value)));
}

using System.Collections.Generic;
using System.IO;
using System.Linq;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Writes a collection of values of one type.</summary>
internal abstract class ListCodec<T> : TreeCodec
{
    public override Tree Write(object? value)
    {
        var tree = new Tree();
        foreach (var item in GetItems(value)) tree.Items.Add(For(typeof(T)).Write(item));
        return tree;
    }

    public override object? Read(Tree tree) =>
        CreateList([.. tree.Items.Select(item => (T)For(typeof(T)).Read(item)!)]);

    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) =>
        GetItems(value).Select((item, index) => ($"[{index}]", typeof(T), (object?)item));

    protected abstract IEnumerable<T> GetItems(object? value);

    protected abstract object? CreateList(T[] items);
}

/// <summary>Writes a sequence.</summary>
internal sealed class SeqCodec<T> : ListCodec<T>
{
    protected override IEnumerable<T> GetItems(object? value) => (Seq<T>)value!;

    protected override object? CreateList(T[] items) => toSeq(items);
}

/// <summary>Writes a set, in its order.</summary>
internal sealed class NodeSetCodec : ListCodec<NodeId>
{
    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) => null;

    protected override IEnumerable<NodeId> GetItems(object? value) => (NodeIds)value!;

    protected override object? CreateList(NodeId[] items) => NodeSet.Of(items);
}

/// <summary>Writes an <c>IReadOnlyList</c>. Like a set, it is shown as one value.</summary>
internal sealed class ValueListCodec<T> : ListCodec<T>
{
    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) => null;

    protected override IEnumerable<T> GetItems(object? value) => (IReadOnlyList<T>)value!;

    protected override object? CreateList(T[] items) => new ValueList<T>(items);
}

/// <summary>Writes an optional value as a list of at most one item.</summary>
internal sealed class OptionCodec<T> : ListCodec<T>
{
    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) =>
        ((Option<T>)value).Case is T item ? For(typeof(T)).GetParts(item) : null;

    protected override IEnumerable<T> GetItems(object? value) => ((Option<T>)value!).ToSeq();

    protected override object? CreateList(T[] items) => items is [var item] ? Some(item) : Option<T>.None;
}

/// <summary>Writes a nullable value as a list of at most one item.</summary>
internal sealed class NullableCodec<T> : ListCodec<T> where T : struct
{
    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) => null;

    protected override IEnumerable<T> GetItems(object? value) => value is T item ? [item] : [];

    protected override object? CreateList(T[] items) => items is [var item] ? item : null;
}

/// <summary>Writes a pair of values.</summary>
internal sealed class PairCodec<TFirst, TSecond> : TreeCodec
{
    public override Tree Write(object? value)
    {
        var (first, second) = ((TFirst, TSecond))value!;
        return new() { Items = { For(typeof(TFirst)).Write(first), For(typeof(TSecond)).Write(second) } };
    }

    public override object? Read(Tree tree) => tree.Items.Count == 2
        ? ((TFirst)For(typeof(TFirst)).Read(tree.Items[0])!, (TSecond)For(typeof(TSecond)).Read(tree.Items[1])!)
        : throw new InvalidDataException($"a pair with {tree.Items.Count} values");

    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value)
    {
        var (first, second) = ((TFirst, TSecond))value;
        yield return ("1", typeof(TFirst), first);
        yield return ("2", typeof(TSecond), second);
    }
}

/// <summary>Writes a map as a list in which each key is followed by its value, in the order of the keys.</summary>
internal abstract class PairsCodec<TKey, TValue> : TreeCodec
{
    public override Tree Write(object? value)
    {
        var tree = new Tree();
        foreach (var (key, mapped) in GetPairs(value))
        {
            tree.Items.Add(For(typeof(TKey)).Write(key));
            tree.Items.Add(For(typeof(TValue)).Write(mapped));
        }

        return tree;
    }

    public override object? Read(Tree tree) => tree.Items.Count % 2 == 0
        ? CreateMap(tree.Items.Chunk(2).Select(pair =>
            ((TKey)For(typeof(TKey)).Read(pair[0])!, (TValue)For(typeof(TValue)).Read(pair[1])!)))
        : throw new InvalidDataException($"a map with {tree.Items.Count} keys and values, which must be an even number");

    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) =>
        GetPairs(value).Select(pair => ($"[{pair.Key}]", typeof(TValue), (object?)pair.Value));

    protected abstract object CreateMap(IEnumerable<(TKey, TValue)> pairs);

    private static IEnumerable<(TKey Key, TValue Value)> GetPairs(object? map) => (IEnumerable<(TKey, TValue)>)map!;
}

internal sealed class MapCodec<TOrder, TKey, TValue> : PairsCodec<TKey, TValue> where TOrder : struct, LanguageExt.TypeClasses.Ord<TKey>
{
    protected override object CreateMap(IEnumerable<(TKey, TValue)> pairs) => new Map<TOrder, TKey, TValue>(pairs);
}

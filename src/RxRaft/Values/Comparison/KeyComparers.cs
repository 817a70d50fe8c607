using System.Collections.Concurrent;
using System.Collections.Generic;
using LanguageExt.TypeClasses;

namespace RxRaft;

/// <summary>Calls the comparers of one type of keys, for code that does not know that type. Thread-safe.</summary>
internal abstract class KeyComparers
{
    private static readonly ConcurrentDictionary<Type, KeyComparers> ByKey = new();

    public abstract object DefaultOrder { get; }

    /// <summary>Whether the keys can be compared without a comparer. Otherwise <see cref="DefaultOrder"/> throws.</summary>
    public abstract bool IsComparable { get; }

    public abstract object DefaultEquality { get; }

    public static KeyComparers For(Type key) =>
        ByKey.GetOrAdd(key, static key => (KeyComparers)KeptTypes.CreateHelper(typeof(KeyComparers<>), key, [key]));

    /// <param name="comparer">An <c>IComparer</c> or <c>IEqualityComparer</c>, or an <c>Ord</c> or <c>Eq</c> of LanguageExt.</param>
    public abstract bool AreEqual(object comparer, object? left, object? right);
}

internal sealed class KeyComparers<T> : KeyComparers
{
    public override object DefaultOrder => Comparer<T>.Default;

    public override bool IsComparable => typeof(T).IsAssignableTo(typeof(IComparable<T>)) || typeof(T).IsAssignableTo(typeof(IComparable));

    public override object DefaultEquality => EqualityComparer<T>.Default;

    public override bool AreEqual(object comparer, object? left, object? right) => comparer switch
    {
        Ord<T> order => order.Compare((T)left!, (T)right!) == 0,
        Eq<T> equality => equality.Equals((T)left!, (T)right!),
        IComparer<T> order => order.Compare((T)left!, (T)right!) == 0,
        _ => ((IEqualityComparer<T>)comparer).Equals((T)left!, (T)right!),
    };
}

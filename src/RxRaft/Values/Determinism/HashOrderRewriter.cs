using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Creates an equal value whose hash collections enumerate in another order. The original does not change.</summary>
/// <remarks>
/// .NET seeds the hash codes of strings once per process, so all simulated nodes see the same order, and real nodes do not. This covers
/// the hash collections of .NET and, in a simulation, LanguageExt's. The order of a Dictionary or HashSet depends on its history
/// instead, which a snapshot does not keep either.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2060", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2057", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.NotWhenTrimmed)]
internal sealed class HashOrderRewriter(HashOrder order, IHashTries? tries)
{
    public const string UnsupportedWarning = "CheckDeterminism cannot change the order of hash collections in a trimmed or native program. "
        + "Its other checks run. For all of them, use dotnet run or a simulation";

    /// <summary>A type that .NET has only for compatibility. No code uses it, so a trimmer removes it.</summary>
    private const string UnusedType = nameof(ContextMarshalException);

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();
    private static readonly Func<object, object> Clone =
        typeof(object).GetMethod(nameof(MemberwiseClone), Declared)!.CreateDelegate<Func<object, object>>();

    private readonly Dictionary<object, object> copies = new(ReferenceEqualityComparer.Instance);

    /// <summary>False in a trimmed or native program, which lacks the private fields of collections.</summary>
    /// <remarks>The switches of the runtime cannot tell, because <c>PublishAot</c> also sets them for <c>dotnet run</c>.</remarks>
    public static bool IsSupported { get; } = Type.GetType($"{typeof(object).Namespace}.{UnusedType}") is not null;

    /// <summary>The approximate size of the value, in objects and items of arrays.</summary>
    public long ValueCount { get; private set; }

    /// <summary>Whether the value has a hash collection.</summary>
    public bool HasChanges { get; private set; }

    /// <returns>The value itself, unless <see cref="IsSupported"/>.</returns>
    public T Rewrite<T>(T value) => IsSupported ? (T)Visit(value)! : value;

    private object? Visit(object? value)
    {
        HasChanges |= value is ITable { MayHaveHashOrder: true };       // see ReorderedRows
        if (value is null or Delegate or MemberInfo or Exception or ITable) return value;

        ValueCount++;
        if (IsScalar(value.GetType()) || !RuntimeHelpers.TryEnsureSufficientExecutionStack()) return value;
        if (!copies.TryAdd(value, value)) return copies[value];         // shared, or part of a cycle

        var copy = tries?.FindOriginal(value) is { } root ? Visit(root)!
            : value is Array array ? VisitItems(array)
            : Reorder(VisitFields(value));
        HasChanges |= !ReferenceEquals(copy, value);
        return copies[value] = copy;
    }

    private Array VisitItems(Array array)
    {
        if (!array.GetType().IsSZArray || IsScalar(array.GetType().GetElementType()!))
        {
            ValueCount += array.Length;
            return array;
        }

        Array? copy = null;
        for (var i = 0; i < array.Length; i++)
        {
            var item = array.GetValue(i);
            if (Visit(item) is var changed && !ReferenceEquals(changed, item)) (copy ??= (Array)array.Clone()).SetValue(changed, i);
        }

        return copy ?? array;
    }

    private object VisitFields(object value)
    {
        object? copy = null;
        foreach (var field in Fields.GetOrAdd(value.GetType(), FindFields))
        {
            var part = field.GetValue(value);
            var changed = Visit(part);
            if (order != HashOrder.Original && tries?.FindKeyType(field) is { } key && !HasStableHash(key))
                changed = tries.Reorder(field.FieldType, changed!, order);
            if (!ReferenceEquals(changed, part)) field.SetValue(copy ??= Clone(value), changed);
        }

        return copy ?? value;
    }

    private object Reorder(object value)
    {
        var type = value.GetType();
        if (value is not IEnumerable || CollectionKind.For(type) is not { IsLibraryClass: true, HasKeys: true, IsOrdered: false })
            return value;

        var (method, contract) = type.GetInterface(typeof(IReadOnlyDictionary<,>).Name) is { } dictionary
            ? (nameof(ReorderDictionary), dictionary)
            : (nameof(ReorderSet), type.GetInterface(typeof(IEnumerable<>).Name)!);
        return ValueShape.IsInNamespace(type, nameof(LanguageExt))
            ? value
            : GetType().GetMethod(method, Declared)!.MakeGenericMethod(contract.GenericTypeArguments).Invoke(this, [value])!;
    }

    private IReadOnlyDictionary<TKey, TValue> ReorderDictionary<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> items)
        where TKey : notnull => items switch
        {
            ImmutableDictionary<TKey, TValue> table when !HasStableHash(typeof(TKey)) =>
                table.WithComparers(SelectComparer(table.KeyComparer)),
            ConcurrentDictionary<TKey, TValue> table => new ConcurrentDictionary<TKey, TValue>(table, SelectComparer(table.Comparer)),
            FrozenDictionary<TKey, TValue> table => table.Reverse().ToFrozenDictionary(SelectComparer(table.Comparer)),
            Dictionary<TKey, TValue> table => new Dictionary<TKey, TValue>(table.Reverse(), table.Comparer),
            _ => items,
        };

    private IEnumerable<T> ReorderSet<T>(IEnumerable<T> items) => items switch
    {
        ImmutableHashSet<T> set when !HasStableHash(typeof(T)) => set.WithComparer(SelectComparer(set.KeyComparer)),
        FrozenSet<T> set => set.Reverse().ToFrozenSet(SelectComparer(set.Comparer)),
        System.Collections.Generic.HashSet<T> set => set.Reverse().ToHashSet(set.Comparer),
        _ => items,
    };

    private IEqualityComparer<T> SelectComparer<T>(IEqualityComparer<T> comparer) =>
        order == HashOrder.Original ? (comparer as ReversingComparer<T>)?.Inner ?? comparer : new ReversingComparer<T>(comparer);

    private static FieldInfo[] FindFields(Type? type) =>
        type is null ? [] : [.. type.GetFields(Declared).Where(field => !IsScalar(field.FieldType)), .. FindFields(type.BaseType)];

    private static bool IsScalar(Type type) => HasStableHash(type) || type == typeof(string) || type.IsPointer;

    private static bool HasStableHash(Type type) => type.IsPrimitive || type.IsEnum || type == typeof(Guid);

    /// <summary>The immutable collections of .NET enumerate in the order of the hash codes.</summary>
    private sealed record ReversingComparer<T>(IEqualityComparer<T> Inner) : IEqualityComparer<T>
    {
        public bool Equals(T? x, T? y) => Inner.Equals(x, y);

        public int GetHashCode(T obj) => ~Inner.GetHashCode(obj!);
    }
}

/// <summary>Reorders HashMap and HashSet of LanguageExt. That needs their internals, so only the simulator does it.</summary>
internal interface IHashTries
{
    /// <summary>Returns the type of the keys if a field holds the root of a trie; otherwise null.</summary>
    Type? FindKeyType(FieldInfo field);

    /// <summary>Returns a root that enumerates in another order.</summary>
    object Reorder(Type nodeType, object root, HashOrder order);

    /// <summary>Returns the root that <see cref="Reorder"/> has replaced by this value; null for any other value.</summary>
    object? FindOriginal(object value);
}

/// <summary>The order in which hash collections enumerate.</summary>
internal enum HashOrder
{
    Original,

    /// <summary>Fast, but equal collections of LanguageExt may then be unequal: it compares them item by item.</summary>
    Reversed,

    /// <summary>Exact, but slow.</summary>
    ReversedExceptInComparisons,
}

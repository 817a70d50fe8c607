using System.Collections.Concurrent;
using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Compares by value, as nodes compare their states. Values that their own equality calls equal are equal, too.</summary>
/// <remarks>
/// The hash code covers all data, also what the type's own equality ignores. So a set may hold two equal values, which costs the search
/// for a linearization only time.
/// </remarks>
internal sealed class ValueComparer<T> : IEqualityComparer<T>
{
    /// <summary>The type's own equality if that is enough, because it is several times faster than a digest.</summary>
    public static readonly IEqualityComparer<T> Default =
        OwnEquality.ComparesByValue(typeof(T)) ? EqualityComparer<T>.Default : new ValueComparer<T>();

    private static readonly ConcurrentDictionary<Type, bool> Verdicts = [];

    private ValueComparer() { }

    public bool Equals(T? first, T? second) => HasOwnEquality(first) && first!.GetType() == second?.GetType()
        ? first.Equals(second)
        : ValueDifference.AreDeclaredEqual(first, second) || ValueDigest.Compute(first) == ValueDigest.Compute(second);

    public int GetHashCode(T value) => HasOwnEquality(value) ? value!.GetHashCode() : ValueDigest.Compute(value).GetHashCode();

    /// <summary>The results of commands are declared as objects, so only a value shows whether the digest is needed.</summary>
    private static bool HasOwnEquality(T? value) =>
        typeof(T) == typeof(object) && value is not null && Verdicts.GetOrAdd(value.GetType(), OwnEquality.ComparesByValue);
}

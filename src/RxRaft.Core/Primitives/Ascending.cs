using System.Collections.Generic;
using System.Threading.Tasks;
using LanguageExt.TypeClasses;

namespace RxRaft.Protocol;

/// <summary>The order and the equality of .NET, as a type class for the collections of LanguageExt.</summary>
/// <remarks>
/// Without a type class, LanguageExt scans all its own types and those of the program when it first compares or hashes any value.
/// That takes 0.6 s and 50 MB: see tests/findings/languageext-scans-all-types-at-first-comparison.sh. It happens in every <c>Map</c> and
/// <c>Set</c>, and in the equality of an <c>Option</c> or <c>Seq</c>, also as a member of a record. TypeScanTests guards against that.
/// </remarks>
[Experimental("RXRAFT001")]
public readonly struct Ascending<T> : Ord<T>
{
    /// <inheritdoc/>
    public int Compare(T x, T y) => Comparer<T>.Default.Compare(x, y);

    /// <inheritdoc/>
    public bool Equals(T x, T y) => EqualityComparer<T>.Default.Equals(x, y);

    /// <inheritdoc/>
    public int GetHashCode(T x) => x?.GetHashCode() ?? 0;

    Task<int> OrdAsync<T>.CompareAsync(T x, T y) => Compare(x, y).AsTask();

    Task<bool> EqAsync<T>.EqualsAsync(T x, T y) => Equals(x, y).AsTask();

    Task<int> HashableAsync<T>.GetHashCodeAsync(T x) => GetHashCode(x).AsTask();
}

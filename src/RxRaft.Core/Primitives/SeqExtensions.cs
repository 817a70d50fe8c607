using LanguageExt.UnsafeValueAccess;

namespace RxRaft.Protocol;

/// <summary>Sequence operations that allocate less than those of the library, or keep less memory alive.</summary>
internal static class SeqExtensions
{
    /// <summary>Wraps an array without copying it. The array must not change afterwards.</summary>
    public static Seq<T> AsSeq<T>(this T[] items) => items.ToSeqUnsafe();

    /// <summary>Concatenates two sequences at once. Over many calls, the time is proportional to the length of the second.</summary>
    public static Seq<T> ConcatStrict<T>(this Seq<T> first, Seq<T> second)
    {
        if (first.IsEmpty) return second.Strict();

        var (firstCount, secondCount) = (first.Count, second.Count);
        if (firstCount > 4 * secondCount)       // Add uses the free capacity of the first, but allocates a small object
        {
            for (var i = 0; i < secondCount; i++) first = first.Add(second[i]);
            return first;
        }

        var items = new T[firstCount + secondCount];
        for (var i = 0; i < firstCount; i++) items[i] = first[i];
        for (var i = 0; i < secondCount; i++) items[firstCount + i] = second[i];
        return items.AsSeq();
    }

    /// <summary>Adds an item, if there is one.</summary>
    public static Seq<T> ConcatStrict<T>(this Seq<T> first, Option<T> second) => first.ConcatStrict(second.ToSeq());

    /// <summary>
    /// Adds an item to a sequence that rarely gets a second one. <see cref="Seq{A}.Add"/> would allocate room for eight.
    /// </summary>
    public static Seq<T> AddCompact<T>(this Seq<T> items, T item) => items.IsEmpty ? new[] { item }.AsSeq() : items.Add(item);

    /// <inheritdoc cref="CopyRange"/>
    public static Seq<T> CopyFirst<T>(this Seq<T> items, int count) => CopyRange(items, 0, count);

    /// <inheritdoc cref="CopyRange"/>
    public static Seq<T> CopyLast<T>(this Seq<T> items, int count) => CopyRange(items, items.Count - count, count);

    /// <summary>
    /// Copies a part of a sequence. A slice would be only a view: it keeps the removed items alive, and is copied when
    /// something is appended.
    /// </summary>
    public static Seq<T> CopyRange<T>(this Seq<T> items, int start, int count)
    {
        if (count == items.Count) return items;
        if (count == 0) return [];

        var copy = new T[count];
        for (var i = 0; i < count; i++) copy[i] = items[start + i];
        return copy.AsSeq();
    }
}

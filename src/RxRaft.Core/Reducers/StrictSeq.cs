namespace RxRaft;

/// <summary>Operations on the short sequences in a state. Those of LanguageExt are lazy, and would pile up from step to step.</summary>
internal static class StrictSeq
{
    public static Seq<T> Keep<T>(this Seq<T> items, Func<T, bool> isKept) => items.ForAll(isKept) ? items : items.Filter(isKept).Strict();

    public static Seq<T> Update<T>(this Seq<T> items, Func<T, bool> isSelected, Func<T, T> change) =>
        items.Map(item => isSelected(item) ? change(item) : item).Strict();

    /// <summary>Returns the first of the items with the highest rank.</summary>
    public static Option<T> FindBest<T, TRank>(this Seq<T> items, Func<T, TRank> rank) where TRank : IComparable<TRank> =>
        items.IsEmpty ? None : items.Fold(items.Head, (best, item) => rank(item).CompareTo(rank(best)) > 0 ? item : best);

    /// <returns><see cref="MonotonicTime.Never"/> if there is no item.</returns>
    public static MonotonicTime GetEarliest<T>(this Seq<T> items, Func<T, MonotonicTime> getTime) =>
        items.Fold(MonotonicTime.Never, (earliest, item) => MonotonicTime.Min(earliest, getTime(item)));
}

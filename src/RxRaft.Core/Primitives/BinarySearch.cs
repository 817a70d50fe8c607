namespace RxRaft.Protocol;

/// <summary>Binary search over log indexes.</summary>
internal static class BinarySearch
{
    /// <summary>Finds the last index at which a condition holds. After that index it must not hold anywhere.</summary>
    /// <param name="first">The condition is assumed to hold here, and is not evaluated.</param>
    /// <param name="last">Inclusive.</param>
    /// <param name="condition">Evaluated at O(log n) indexes.</param>
    public static LogIndex FindLast(LogIndex first, LogIndex last, Func<LogIndex, bool> condition)
    {
        var (low, high) = (first, last);
        while (low < high)
        {
            var middle = new LogIndex(low.Value + (high.Value - low.Value + 1) / 2);
            if (condition(middle)) low = middle; else high = middle.Previous;
        }

        return low;
    }
}

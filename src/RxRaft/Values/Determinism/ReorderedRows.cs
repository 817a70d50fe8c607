namespace RxRaft;

/// <summary>Lets this thread read the hash collections within the rows of tables in another order.</summary>
/// <remarks>A <see cref="HashOrderRewriter"/> cannot reach these, because a row is an object only after it was read.</remarks>
internal static class ReorderedRows
{
    [ThreadStatic]
    private static (HashOrder Order, IHashTries? Tries) current;

    public static T Run<T>(HashOrder order, IHashTries? tries, Func<T> function)
    {
        var outer = current;
        current = (order, tries);
        try
        {
            return function();
        }
        finally
        {
            current = outer;
        }
    }

    /// <summary>Returns a row that was read, in the order of the current <see cref="Run"/>.</summary>
    public static TRow Reorder<TRow>(TRow row) => Rewrite(row, current.Order);

    /// <summary>Returns a row that is to be written, in its original order.</summary>
    public static TRow Restore<TRow>(TRow row) => Rewrite(row, HashOrder.Original);

    private static TRow Rewrite<TRow>(TRow row, HashOrder order) =>
        current.Order == HashOrder.Original ? row : new HashOrderRewriter(order, current.Tries).Rewrite(row);
}

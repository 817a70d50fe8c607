namespace RxRaft.Protocol;

/// <summary>
/// An immutable map from ascending numbers to values, from which the lowest numbers are removed. Gaps between the numbers cost
/// nothing.
/// </summary>
/// <remarks>
/// The values are in two sequences. When all values in the older sequence have been removed, the younger one becomes the older
/// one. So removing copies nothing, and at most twice as many values are held as were needed at the same time.
/// </remarks>
internal readonly struct SequenceWindow<T> where T : class
{
    private Seq<(ulong Number, T Value)> Older { get; init; }
    private Seq<(ulong Number, T Value)> Younger { get; init; }         // all numbers are above those in Older

    /// <summary>The highest number; 0 if there is none.</summary>
    public ulong Last => GetLastNumber(Younger.IsEmpty ? Older : Younger);

    /// <summary>All values held, in order. They may include values that have been removed.</summary>
    public Seq<(ulong Number, T Value)> All => Older.ConcatStrict(Younger);

    /// <summary>Adds a value.</summary>
    /// <param name="number">Above <see cref="Last"/>.</param>
    /// <param name="value">The value.</param>
    public SequenceWindow<T> Add(ulong number, T value) => this with { Younger = Younger.AddCompact((number, value)) };

    /// <summary>Adds several values.</summary>
    /// <param name="values">In ascending order, above <see cref="Last"/>.</param>
    public SequenceWindow<T> Add(Seq<(ulong Number, T Value)> values) => this with { Younger = Younger.ConcatStrict(values) };

    /// <summary>Removes all values below a number. The caller must not search for them afterwards.</summary>
    public SequenceWindow<T> RemoveBelow(ulong below) =>
        below <= GetLastNumber(Older) ? this
        : below <= Last ? new() { Older = Younger }
        : default;

    /// <summary>Finds the value with a number.</summary>
    public Option<T> Find(ulong number) => number > GetLastNumber(Older) ? FindIn(Younger, number) : FindIn(Older, number);

    private static ulong GetLastNumber(Seq<(ulong Number, T Value)> values) =>
        values.IsEmpty ? 0 : values[values.Count - 1].Number;

    private static Option<T> FindIn(Seq<(ulong Number, T Value)> values, ulong number)
    {
        var (low, high) = (0, values.Count);                            // binary search: low is inclusive, high exclusive
        while (high - low > 1)
        {
            var middle = low + (high - low) / 2;
            if (values[middle].Number <= number) low = middle; else high = middle;
        }

        return low < high && values[low].Number == number ? values[low].Value : None;
    }
}

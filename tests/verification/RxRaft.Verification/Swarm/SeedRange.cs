using System.Collections.Generic;
using System.Globalization;

namespace RxRaft.Verification;

/// <summary>A range of consecutive seeds.</summary>
/// <param name="First">The first seed, inclusive.</param>
/// <param name="Last">The last seed, inclusive. The range is empty if it is below the first.</param>
internal readonly record struct SeedRange(ulong First, ulong Last)
{
    /// <summary>The number of seeds.</summary>
    public ulong Count => Last < First ? 0 : Last - First + 1;

    /// <summary>All seeds in ascending order.</summary>
    public IEnumerable<ulong> Seeds
    {
        get
        {
            for (var remaining = Count; remaining > 0; remaining--) yield return Last - remaining + 1;
        }
    }

    /// <summary>Returns one of several parts of equal size. Sizes differ by at most one seed.</summary>
    /// <param name="number">The number of the part, from 0.</param>
    /// <param name="parts">The number of parts; greater than <paramref name="number"/>.</param>
    public SeedRange GetPart(int number, int parts)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(number, parts);
        var (start, end) = (GetPartStart(number, parts), GetPartStart(number + 1, parts));
        return start == end ? new(1, 0) : new(First + start, First + end - 1);
    }

    /// <summary>Parses a range such as <c>1..10000</c>, or a single seed.</summary>
    /// <returns>The range; none if the text is not valid or the range is empty.</returns>
    public static Option<SeedRange> Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var bounds = text.Split("..");
        return bounds.Length <= 2 && ParseNumber(bounds[0]).Case is ulong first && ParseNumber(bounds[^1]).Case is ulong last
            && first <= last && last - first < ulong.MaxValue
            ? new SeedRange(first, last)
            : None;
    }

    /// <summary>Returns a text such as <c>1..10000</c>.</summary>
    public override string ToString() => TextFormat.Invariant($"{First}..{Last}");

    private ulong GetPartStart(int number, int parts) => (ulong)((UInt128)Count * (uint)number / (uint)parts);

    private static Option<ulong> ParseNumber(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : None;
}

using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Benchmarks;

internal static class Medians
{
    /// <summary>Returns the middle value of one or more samples; for an even number, the mean of the two in the middle.</summary>
    public static double Median<T>(this IEnumerable<T> samples, Func<T, double> getValue)
    {
        var sorted = samples.Select(getValue).Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}

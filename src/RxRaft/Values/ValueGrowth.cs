using System.Collections.Generic;

namespace RxRaft;

/// <summary>Finds by how much one value is larger than another, if each reference counts as a copy of its object.</summary>
/// <remarks>
/// It reads both values side by side, breadth first. Each object has a weight: how much more often the second value refers to it than the
/// first. What both share has the weight 0, and is not read. So the time is in proportion to what differs.
/// </remarks>
internal sealed class ValueGrowth
{
    /// <summary>Ends a cycle, and limits the memory for a command that replaces a whole state.</summary>
    private const int MaxReferences = 200_000;

    private readonly Dictionary<object, double> weights = new(ReferenceEqualityComparer.Instance);
    private readonly System.Collections.Generic.HashSet<object> read = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<object> unread = new();

    /// <summary>Objects that the other value has reached earlier. They come first, so that their parts cancel out in time.</summary>
    private readonly Stack<object> repeated = new();

    private int references;

    /// <returns>In bytes, and negative if the second value is smaller. 0 if they differ too much.</returns>
    public static double Measure(object? before, object? after)
    {
        var growth = new ValueGrowth();
        growth.Add(before, weight: -1);
        growth.Add(after, weight: 1);
        return growth.ReadAll();
    }

    private double ReadAll()
    {
        var total = 0.0;
        while (repeated.TryPop(out var next) || unread.TryDequeue(out next))
        {
            if (!weights.Remove(next, out var weight) || weight == 0) continue;

            read.Add(next);
            total += weight * ObjectSizes.GetOwnBytes(next);
            foreach (var part in ObjectSizes.GetReferences(next))
            {
                if (++references > MaxReferences) return 0;

                Add(part, weight);
            }
        }

        return double.IsFinite(total) ? total : 0;
    }

    private void Add(object? value, double weight)
    {
        if (value is null) return;

        weights[value] = weights.GetValueOrDefault(value) + weight;
        if (read.Contains(value)) repeated.Push(value);
        else unread.Enqueue(value);
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Adds up the sizes of a node's states, and reports them with their limit. Thread-safe.</summary>
/// <param name="maxBytes">See <see cref="Limits.MaxStateBytes"/>.</param>
/// <param name="memoryBytes">The memory of the process.</param>
/// <param name="report">Gets each change, one at a time.</param>
internal sealed class StateMemory(long? maxBytes, long memoryBytes, Action<Input> report)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<string, CopySize> parts = new(StringComparer.Ordinal);

    /// <summary>False in virtual time, unless a test sets a limit.</summary>
    public bool IsLimited => maxBytes is not null || memoryBytes < long.MaxValue;

    public long Limit { get; private set; } = maxBytes ?? memoryBytes / 4;

    public long Total { get; private set; }

    /// <summary>Records the size of one state.</summary>
    public void Set(string part, CopySize size)
    {
        lock (gate)
        {
            if (parts.TryGetValue(part, out var known) && known == size) return;

            parts[part] = size;
            var sum = parts.Values.Aggregate((all, next) => all + next);
            Total = sum.Whole;
            Limit = maxBytes ?? GetDefaultLimit(sum);
            report(new Input.StateSizesChanged(new(toSeq(parts.Select(one => new PartSize(one.Key, one.Value.Whole)).ToArray()), Limit)));
        }
    }

    /// <remarks>
    /// A node that installs a snapshot has two states and its log. A state that is copied for the check of each snapshot must also stay
    /// well below the third of the memory that this check allows, or the log could never be shortened again.
    /// </remarks>
    private long GetDefaultLimit(CopySize sum)
    {
        var copiedShare = (double)sum.Sharing / Math.Max(1, sum.Whole);
        return (long)(memoryBytes * (3 - copiedShare) / 8);
    }
}

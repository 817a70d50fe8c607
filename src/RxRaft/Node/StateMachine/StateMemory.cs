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
    private readonly SortedDictionary<string, long> sizes = new(StringComparer.Ordinal);

    /// <summary>False in virtual time, unless a test sets a limit.</summary>
    public bool IsLimited => maxBytes is not null || memoryBytes < long.MaxValue;

    /// <remarks>The rest is for the log, the idempotency keys, and a second state while a snapshot is installed or checked.</remarks>
    public long Limit { get; } = maxBytes ?? memoryBytes / 4;

    public long Total { get; private set; }

    /// <summary>Records the size of one state.</summary>
    public void Set(string name, long bytes)
    {
        lock (gate)
        {
            if (sizes.TryGetValue(name, out var known) && known == bytes) return;

            sizes[name] = bytes;
            Total = sizes.Values.Sum();
            report(new Input.StateSizesChanged(new(toSeq(sizes.Select(one => new StateMachineSize(one.Key, one.Value)).ToArray()), Limit)));
        }
    }
}

using System.Runtime.InteropServices;
using System.Threading;

namespace RxRaft;

/// <summary>A thread-safe counter on a cache line of its own, so that frequent changes do not slow down reads of other fields.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal sealed class SharedCounter
{
    [FieldOffset(128)]
    private long value;

    public long Value => Volatile.Read(ref value);

    /// <returns>The new value.</returns>
    public long Add(long count) => Interlocked.Add(ref value, count);
}

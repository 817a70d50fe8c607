using System.Threading;

namespace RxRaft;

/// <summary>How many idempotency keys of one state machine fit into <see cref="Limits.MaxIdempotencyBytes"/>.</summary>
/// <remarks>It has one writer at a time. Any thread may read it.</remarks>
/// <param name="getNow">Reads the node's clock, only while keys are limited. Without it, no time passes.</param>
internal sealed class KeyLimit(Func<MonotonicTime>? getNow = null)
{
    private long endTicks;
    private volatile int capacity = int.MaxValue;

    public int Capacity => capacity < int.MaxValue && NowTicks <= Volatile.Read(ref endTicks) ? capacity : int.MaxValue;

    private long NowTicks => getNow?.Invoke().SinceStart.Ticks ?? 0;

    /// <summary>Sets the <see cref="Capacity"/> until all keys have expired, which no entry tells an idle node.</summary>
    public void Set(int keys, TimeSpan duration)
    {
        Volatile.Write(ref endTicks, NowTicks + duration.Ticks);
        capacity = keys;
    }

    public void Remove() => capacity = int.MaxValue;
}

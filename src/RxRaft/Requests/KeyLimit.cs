using System.Threading;

namespace RxRaft;

/// <summary>How many idempotency keys of one state machine fit into the memory, and how far back they therefore reach.</summary>
/// <remarks>It has one writer at a time. Any thread may read it.</remarks>
/// <param name="getNow">Reads the node's clock, only while there are keys. Without it, no time passes.</param>
internal sealed class KeyLimit(Func<MonotonicTime>? getNow = null)
{
    private const long NoKeys = long.MinValue;

    private long endTicks;
    private long oldestTicks = NoKeys;
    private volatile int room = int.MaxValue;
    private volatile int capacity = int.MaxValue;

    /// <summary>The number of young keys that fit into <see cref="Limits.MaxIdempotencyBytes"/>.</summary>
    public int Capacity => capacity < int.MaxValue && NowTicks <= Volatile.Read(ref endTicks) ? capacity : int.MaxValue;

    /// <summary>The number of the latest keys that fit into <see cref="Limits.KeyRoomBytes"/>, at least 1.</summary>
    public int Room { get => room; set => room = value; }

    /// <summary>Null without keys. It also grows while the cluster is idle, and its own clock stands still.</summary>
    public TimeSpan? OldestAge
    {
        get => Volatile.Read(ref oldestTicks) is not NoKeys and var oldest ? new(NowTicks - oldest) : null;
        set => Volatile.Write(ref oldestTicks, value is { } age ? NowTicks - age.Ticks : NoKeys);
    }

    private long NowTicks => getNow?.Invoke().SinceStart.Ticks ?? 0;

    /// <summary>Sets the <see cref="Capacity"/> until no key is young, which no entry tells an idle node.</summary>
    public void Set(int keys, TimeSpan duration)
    {
        Volatile.Write(ref endTicks, NowTicks + duration.Ticks);
        capacity = keys;
    }

    public void Remove() => capacity = int.MaxValue;
}

namespace RxRaft;

/// <summary>Measures the memory that each result keeps alive. Not thread-safe.</summary>
/// <remarks>
/// <para>
/// A result counts with all objects that it reaches. But results often share most of these with the state and with each other, and
/// cannot keep more new memory than the state machine has allocated. So no result counts more than the allocated bytes that earlier
/// results have not counted. That also makes the time for measuring proportional to the work of the state machine, not to its state.
/// </para>
/// <para>
/// Those bytes include garbage, so a large member of the current state would count them all, although it keeps nothing alive yet. It does
/// so only as later commands replace its parts. These then count what they allocate, until that result has left the window.
/// </para>
/// <para>A window thus keeps at most what it counts, and parts of two states: the one before it, and that of one such result.</para>
/// </remarks>
/// <param name="maxBytes">The size of the window. A larger result is not measured to its end.</param>
/// <param name="usesAllocations">False in virtual time, where a simulation must repeat exactly, which allocations do not.</param>
internal sealed class ResultSizes(int maxBytes, bool usesAllocations)
{
    /// <summary>A result may reach so much more than its command has allocated, before it is compared with the state.</summary>
    private const int SmallBytes = 16 << 10;

    /// <summary>The garbage of one command counts at most one such part of the window. The rest is left to the next commands.</summary>
    private const int WindowParts = 64;

    private readonly ObjectSizes objects = new();
    private long allocatedAtStart;
    private long uncounted;

    /// <summary>The bytes that must still be counted until the result that shares the state has left the window.</summary>
    private long untilSharedLeaves;

    /// <summary>Call it before the state machine applies a command, and then measure its result on the same thread.</summary>
    public void Start() => allocatedAtStart = GC.GetAllocatedBytesForCurrentThread();

    /// <summary>Returns the bytes that a result counts.</summary>
    /// <param name="result">The result.</param>
    /// <param name="commandBytes">The size of the command in the log. A serializer may use these bytes without a copy.</param>
    /// <param name="state">The state after the command.</param>
    public int Measure<TState>(RaftResult result, int commandBytes, TState state)
    {
        var allocated = usesAllocations ? GC.GetAllocatedBytesForCurrentThread() - allocatedAtStart + commandBytes : maxBytes;
        uncounted = Math.Clamp(uncounted + allocated, 0, maxBytes);
        var size = untilSharedLeaves > 0 ? MeasureWithAllocations(result)
            : result.MayHoldObjects ? MeasureOutside(state, result, allocated)
            : 0;
        uncounted -= size;
        return (int)size;
    }

    private long MeasureWithAllocations(RaftResult result)
    {
        var part = maxBytes / WindowParts;
        var size = uncounted <= part ? uncounted : Math.Max(part, objects.Measure(result, isInline: true, uncounted));
        untilSharedLeaves -= size;
        return size;
    }

    private long MeasureOutside<TState>(TState state, RaftResult result, long allocated)
    {
        var limit = Math.Clamp(allocated + SmallBytes, 0, uncounted);
        var size = objects.Measure(result, isInline: true, limit);
        if (size < limit || size == uncounted) return size;

        var outside = objects.MeasureOutside(state, result, isInline: true, uncounted);
        if (outside == uncounted) return outside;

        // Nearly every collection shares some small object with the state, such as a comparer. Find out whether it is more.
        limit = Math.Min(uncounted, Math.Max(size, outside) + SmallBytes);
        size = objects.Measure(result, isInline: true, limit);
        if (size < limit || size == uncounted) return size;

        untilSharedLeaves = maxBytes;
        uncounted = size;
        return size;
    }
}

using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Measures the memory that each result keeps alive. Not thread-safe.</summary>
/// <remarks>
/// <para>
/// A result counts with all objects that it reaches. But results often share most of these with the state and with each other, and
/// cannot keep more new memory than the state machine has allocated. So no result counts more than the allocated bytes that earlier
/// results have not counted. That also makes the time for measuring proportional to the work of the state machine, not to its state.
/// </para>
/// <para>Consecutive results therefore keep at most what they count, and parts of the one state that came before them.</para>
/// </remarks>
/// <param name="maxBytes">The size of the window. A larger result is not measured to its end.</param>
/// <param name="usesAllocations">False in virtual time, where a run must repeat exactly, which allocations do not.</param>
internal sealed class ResultSizes<TResult>(int maxBytes, bool usesAllocations)
{
    private readonly ObjectSizes objects = new();
    private long allocatedAtStart;
    private long uncounted;

    /// <summary>Call it before the state machine applies a command, and then <see cref="Measure"/> on the same thread.</summary>
    public void Start()
    {
        if (RuntimeHelpers.IsReferenceOrContainsReferences<TResult>()) allocatedAtStart = GC.GetAllocatedBytesForCurrentThread();
    }

    /// <summary>Returns the bytes that a result counts.</summary>
    /// <param name="result">The result.</param>
    /// <param name="commandBytes">The size of the command in the log. A serializer may use these bytes without a copy.</param>
    public int Measure(TResult result, int commandBytes)
    {
        if (!RuntimeHelpers.IsReferenceOrContainsReferences<TResult>()) return 0;

        var allocated = usesAllocations ? GC.GetAllocatedBytesForCurrentThread() - allocatedAtStart + commandBytes : maxBytes;
        uncounted = Math.Clamp(uncounted + allocated, 0, maxBytes);
        var size = objects.Measure(result, typeof(TResult).IsValueType, limit: uncounted);
        uncounted -= size;
        return (int)size;
    }
}

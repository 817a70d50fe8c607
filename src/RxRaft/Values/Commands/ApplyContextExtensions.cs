using System.Buffers.Binary;

namespace RxRaft;

/// <summary>Creates ids in a state machine.</summary>
public static class ApplyContextExtensions
{
    private const int CounterBits = 24, LowIndexBits = 38, HighIndexBits = 12;
    private const ulong Version8 = 0x8000, Variant = 1UL << 63;

    /// <summary>The number of ids that this thread has created since a node last called its state machine.</summary>
    [ThreadStatic]
    private static uint count;

    /// <summary>Returns another id at each call. All nodes get the same ids, and so does each replay of the log.</summary>
    /// <param name="context">The context of the current call of <c>Apply</c> or <c>ApplyRestore</c>.</param>
    /// <returns>A UUID of version 8. The cluster never repeats it, not even after a restore, and a later id is greater.</returns>
    /// <exception cref="InvalidOperationException">One command has created more than 16 million ids.</exception>
    /// <remarks>
    /// The id consists of the term, the index and a counter, so others can guess it: do not use it as a secret. Call this method before
    /// <c>Apply</c> returns, and not in a lazy sequence. In a unit test that calls <c>Apply</c> itself, each call gives another id too.
    /// </remarks>
    public static Guid NewId(this ApplyContext context)
    {
        if (count == 1 << CounterBits) throw new InvalidOperationException("The command creates too many ids: split it");

        var index = context.Index.Value;
        var highIndex = (index >> LowIndexBits) & ((1UL << HighIndexBits) - 1);
        var lowIndex = index & ((1UL << LowIndexBits) - 1);
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, (context.Term.Value << 16) | Version8 | highIndex);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], Variant | (lowIndex << CounterBits) | count++);
        return new(bytes, bigEndian: true);
    }

    /// <summary>Begins the ids of one call of a state machine. A check may repeat that call, and must get the same ids.</summary>
    internal static void RestartIds() => count = 0;
}

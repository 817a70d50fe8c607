using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>A command that the state machine has applied, with its result.</summary>
internal readonly record struct AppliedCommand<TResult>(LogIndex Index, ReadOnlyMemory<byte> Bytes, TResult Result);

/// <summary>The latest applied commands, in two ring buffers that grow up to their limits. Not thread-safe.</summary>
/// <remarks>
/// It copies the bytes, so a command costs no allocation, and keeps no buffer of the log alive. An offset counts all bytes that were ever
/// added, so it stays the same when a buffer grows.
/// </remarks>
internal sealed class CommandRing<TResult>(int maxCommands, int maxBytes)
{
    private Slot[] slots = new Slot[Math.Min(maxCommands, 16)];
    private byte[] bytes = new byte[Math.Min(maxBytes, 256)];
    private long firstOffset;
    private int firstSlot;
    private int firstByte;
    private int count;
    private int byteCount;
    private long size;

    /// <summary>What each command counts in addition to its bytes and to the objects of its result.</summary>
    public static int SlotBytes => Unsafe.SizeOf<Slot>();

    /// <summary>The index of the last command that was removed to make room, or did not fit.</summary>
    public LogIndex LastRemoved { get; private set; }

    /// <summary>Adds a command, and removes as many of the oldest ones as the limits demand.</summary>
    /// <param name="command">Its index is above all earlier ones.</param>
    /// <param name="resultSize">The bytes that its result counts.</param>
    public void Add(in AppliedCommand<TResult> command, int resultSize)
    {
        var length = command.Bytes.Length;
        var commandSize = (long)SlotBytes + length + resultSize;
        while (count > 0 && (count == maxCommands || size + commandSize > maxBytes)) RemoveFirst();
        if (commandSize > maxBytes)
        {
            LastRemoved = command.Index;
            return;
        }

        if (count == slots.Length) Grow(ref slots, ref firstSlot, count, count + 1, Math.Min(maxCommands, maxBytes / SlotBytes));
        if (byteCount + length > bytes.Length) Grow(ref bytes, ref firstByte, byteCount, byteCount + length, maxBytes);

        var slot = new Slot(command.Index, firstOffset + byteCount, length, (int)commandSize, command.Result);
        slots[Wrap(firstSlot, count, slots.Length)] = slot;
        Write(command.Bytes.Span, Wrap(firstByte, byteCount, bytes.Length));
        count++;
        byteCount += length;
        size += commandSize;
    }

    public void Clear()
    {
        while (count > 0) RemoveFirst();
    }

    /// <summary>Finds the commands in a range of indexes, within limits. The first command is included even if it exceeds them.</summary>
    /// <param name="after">Exclusive.</param>
    /// <param name="last">Inclusive. It is lowered if the limits leave commands out.</param>
    /// <param name="commandLimit">The largest number of commands.</param>
    /// <param name="byteLimit">The most that they may count with their results, which a subscriber that stops keeps alive.</param>
    public Range Find(LogIndex after, ref LogIndex last, int commandLimit, int byteLimit)
    {
        var first = CountUpTo(after);
        var end = CountUpTo(last);
        if (first == end) return default;

        var offset = GetSlot(first).Offset;
        var limit = FindEndWithin(byteLimit, first, Math.Min(end, first + commandLimit));
        if (limit < end)
        {
            end = limit;
            last = GetSlot(end - 1).Index;
        }

        var length = (int)(GetSlot(end - 1).Offset - offset) + GetSlot(end - 1).Length;
        return new(
            slots, Wrap(firstSlot, first, slots.Length), end - first,
            bytes, Wrap(firstByte, (int)(offset - firstOffset), bytes.Length), length);
    }

    private static int Wrap(int start, int distance, int length) =>
        distance < length - start ? start + distance : distance - (length - start);

    private static void Grow<T>(ref T[] ring, ref int start, int used, int needed, int limit)
    {
        ring = CopyOut(ring, start, used, (int)Math.Min(limit, Math.Max(needed, 2L * ring.Length)));
        start = 0;
    }

    private static T[] CopyOut<T>(T[] ring, int start, int used, int capacity)
    {
        var copy = new T[capacity];
        var untilEnd = Math.Min(used, ring.Length - start);
        ring.AsSpan(start, untilEnd).CopyTo(copy);
        ring.AsSpan(0, used - untilEnd).CopyTo(copy.AsSpan(untilEnd));
        return copy;
    }

    private void Write(ReadOnlySpan<byte> source, int start)
    {
        var untilEnd = Math.Min(source.Length, bytes.Length - start);
        source[..untilEnd].CopyTo(bytes.AsSpan(start));
        if (untilEnd < source.Length) source[untilEnd..].CopyTo(bytes);
    }

    private void RemoveFirst()
    {
        ref var slot = ref slots[firstSlot];
        LastRemoved = slot.Index;
        firstOffset += slot.Length;
        firstByte = Wrap(firstByte, slot.Length, bytes.Length);
        byteCount -= slot.Length;
        size -= slot.Size;
        if (RuntimeHelpers.IsReferenceOrContainsReferences<TResult>()) slot = default;
        firstSlot = Wrap(firstSlot, 1, slots.Length);
        count--;
    }

    private Slot GetSlot(int number) => slots[Wrap(firstSlot, number, slots.Length)];

    private int FindEndWithin(int byteLimit, int first, int end)
    {
        var total = 0;
        for (var number = first; number < end; number++)
        {
            total += GetSlot(number).Size;
            if (total > byteLimit) return Math.Max(number, first + 1);
        }

        return end;
    }

    private int CountUpTo(LogIndex index)
    {
        var (low, high) = (0, count);
        while (low < high)
        {
            var middle = low + (high - low) / 2;
            if (GetSlot(middle).Index <= index) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <param name="Size">What the command and its result count against the limit.</param>
    internal readonly record struct Slot(LogIndex Index, long Offset, int Length, int Size, TResult Result);

    /// <summary>Commands that are still within the ring. The default value is empty.</summary>
    internal readonly struct Range(Slot[] slots, int firstSlot, int count, byte[] bytes, int firstByte, int length)
    {
        /// <summary>May run while another thread adds commands. The copy is right if none of its commands was removed meanwhile.</summary>
        public Copy ToCopy() =>
            count == 0 ? default : new(CopyOut(slots, firstSlot, count, count), CopyOut(bytes, firstByte, length, length));
    }

    /// <summary>Commands that were copied out of the ring. Immutable. The default value is empty.</summary>
    internal readonly struct Copy(Slot[]? slots, byte[] bytes)
    {
        public int Count => slots?.Length ?? 0;

        public AppliedCommand<TResult> this[int number]
        {
            get
            {
                ref var slot = ref slots![number];
                return new(slot.Index, bytes.AsMemory((int)(slot.Offset - slots[0].Offset), slot.Length), slot.Result);
            }
        }
    }
}

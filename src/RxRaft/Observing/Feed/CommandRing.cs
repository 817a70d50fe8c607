using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>A command that the state machine has applied, with its result.</summary>
/// <param name="UtcTicks">Its <see cref="ApplyContext.WallClock"/>.</param>
internal readonly record struct AppliedCommand(LogIndex Index, ReadOnlyMemory<byte> Bytes, RaftResult Result, long UtcTicks = 0)
{
    /// <summary>See <see cref="RowKeys{TState}"/>. Null if the state machine has no such filter.</summary>
    public ulong[]? RowKeys { get; init; }
}

/// <summary>The latest applied commands, up to a number and a size. Not thread-safe.</summary>
/// <remarks>It copies the bytes, so a command costs no allocation, and keeps no buffer of the log alive.</remarks>
internal sealed class CommandRing(int maxCommands, int maxBytes)
{
    private readonly PagedQueue<Slot> slots = new(pageBits: 8);
    private readonly PagedQueue<byte> bytes = new(pageBits: 14);
    private long size;

    /// <summary>What each command counts in addition to its bytes and to the objects of its result.</summary>
    public static int SlotBytes => Unsafe.SizeOf<Slot>();

    /// <summary>The index of the last command that was removed, or did not fit.</summary>
    public LogIndex LastRemoved { get; private set; }

    private int Count => (int)(slots.End - slots.Start);

    /// <summary>Adds a command, and removes as many of the oldest ones as the limits demand.</summary>
    /// <param name="command">Its index is above all earlier ones.</param>
    /// <param name="resultSize">The bytes that its result counts.</param>
    public void Add(in AppliedCommand command, int resultSize)
    {
        var length = command.Bytes.Length;
        var commandSize = (long)SlotBytes + length + resultSize + sizeof(ulong) * (command.RowKeys?.LongLength ?? 0);
        while (Count > 0 && (Count == maxCommands || size + commandSize > maxBytes)) RemoveFirst();
        if (commandSize > maxBytes)
        {
            LastRemoved = command.Index;
            return;
        }

        slots.Add(new Slot(command.Index, bytes.End, length, (int)commandSize, command.Result, command.UtcTicks, command.RowKeys));
        bytes.Add(command.Bytes.Span);
        size += commandSize;
    }

    /// <summary>Returns the index of the command just before this many latest commands; null if there is none.</summary>
    public LogIndex? FindBefore(int latestCount) => latestCount < Count ? GetSlot(Count - latestCount - 1).Index : null;

    /// <param name="last">Inclusive.</param>
    public void RemoveUpTo(LogIndex last)
    {
        while (Count > 0 && GetSlot(0).Index <= last) RemoveFirst();
    }

    public void Clear()
    {
        while (Count > 0) RemoveFirst();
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

        var endOffset = GetSlot(end - 1).Offset + GetSlot(end - 1).Length;
        return new(slots.GetPieces(slots.Start + first, slots.Start + end), bytes.GetPieces(offset, endOffset));
    }

    private static T[] Concatenate<T>(List<ArraySegment<T>> pieces)
    {
        var copy = new T[pieces.Sum(piece => piece.Count)];
        var length = 0;
        foreach (var piece in pieces)
        {
            piece.CopyTo(copy, length);
            length += piece.Count;
        }

        return copy;
    }

    private void RemoveFirst()
    {
        var slot = GetSlot(0);
        LastRemoved = slot.Index;
        size -= slot.Size;
        bytes.RemoveFirst(slot.Length);
        slots.RemoveFirst(1);
    }

    private Slot GetSlot(int number) => slots[slots.Start + number];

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
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = low + (high - low) / 2;
            if (GetSlot(middle).Index <= index) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <param name="Size">What the command and its result count against the limit.</param>
    internal readonly record struct Slot(
        LogIndex Index, long Offset, int Length, int Size, RaftResult Result, long UtcTicks, ulong[]? RowKeys);

    /// <summary>Commands that are still within the ring. The default value is empty.</summary>
    internal readonly struct Range(List<ArraySegment<Slot>>? slots, List<ArraySegment<byte>> bytes)
    {
        /// <summary>May run while another thread adds commands. The copy is right if none of its commands was removed meanwhile.</summary>
        public Copy ToCopy() => slots is null ? default : new(Concatenate(slots), Concatenate(bytes));
    }

    /// <summary>Commands that were copied out of the ring. Immutable. The default value is empty.</summary>
    internal readonly struct Copy(Slot[]? slots, byte[] bytes)
    {
        public int Count => slots?.Length ?? 0;

        /// <summary>What the commands and their results count against the limit.</summary>
        public int Size => slots?.Sum(slot => slot.Size) ?? 0;

        public AppliedCommand this[int number]
        {
            get
            {
                ref var slot = ref slots![number];
                var command = bytes.AsMemory((int)(slot.Offset - slots[0].Offset), slot.Length);
                return new(slot.Index, command, slot.Result, slot.UtcTicks) { RowKeys = slot.RowKeys };
            }
        }

        /// <summary>Returns the commands of several copies as one.</summary>
        public static Copy Join(List<Copy> copies)
        {
            var (slots, bytes) = (new List<Slot>(), new List<byte>());
            foreach (var copy in copies) copy.AddTo(slots, bytes);
            return new([.. slots], [.. bytes]);
        }

        private void AddTo(List<Slot> allSlots, List<byte> allBytes)
        {
            if (slots is null) return;

            foreach (var slot in slots) allSlots.Add(slot with { Offset = allBytes.Count + slot.Offset - slots[0].Offset });
            allBytes.AddRange(bytes);
        }
    }
}

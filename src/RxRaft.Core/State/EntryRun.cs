namespace RxRaft.Protocol;

/// <summary>An entry of the log, and the commands that are packed behind it. They have its term, and the next indexes.</summary>
/// <param name="Packed">Null if the run is a single entry. Otherwise <paramref name="First"/> contains a command.</param>
internal readonly record struct EntryRun(LogEntry First, PackedCommands? Packed = null)
{
    public int Count => 1 + (Packed?.Count ?? 0);

    public LogPosition Last => new(First.Term, First.Index + (Count - 1));

    /// <summary>The sum of <see cref="LogEntry.Size"/>.</summary>
    public long Size => First.Size + (Packed?.EntrySize ?? 0);

    /// <summary>Returns an entry, counted from 0. Allocates it unless it is the first.</summary>
    public LogEntry this[int offset] =>
        offset == 0 ? First : new(new(First.Term, First.Index + offset), Packed!.Unpack(First.Payload, offset - 1));

    /// <summary>Returns the bytes of an entry that is a command, counted from 0.</summary>
    public ReadOnlyMemory<byte> GetCommandBytes(int offset) => offset == 0 ? ((Payload.Command)First.Payload).Bytes : Packed![offset - 1];

    /// <summary>Returns at least one of the entries, without copying their bytes.</summary>
    public EntryRun Slice(int offset, int count) =>
        count == Count ? this : new(this[offset], count == 1 ? null : Packed!.Slice(offset, count - 1));
}

/// <summary>The commands that follow a first command, as bytes alone. Immutable.</summary>
/// <remarks>
/// They have the session and <see cref="Payload.Command.FirstUnanswered"/> of the first command, the next sequence numbers, and no time.
/// Either all have a key, or none. That is usual for commands that a node proposes together. Packed, they need no objects of their own.
/// </remarks>
internal sealed class PackedCommands
{
    private readonly byte[] buffer;
    private readonly ArraySegment<int> boundaries;
    private readonly ReadOnlyMemory<IdempotencyKey> keys;

    /// <param name="buffer">Contains the commands one after the other.</param>
    /// <param name="boundaries">Where each command starts in the buffer, and where the last one ends: at least two values.</param>
    /// <param name="keys">One for each command, or empty.</param>
    public PackedCommands(byte[] buffer, ArraySegment<int> boundaries, ReadOnlyMemory<IdempotencyKey> keys) =>
        (this.buffer, this.boundaries, this.keys) = (buffer, boundaries, keys);

    /// <summary>One for each command, or empty.</summary>
    public ReadOnlyMemory<IdempotencyKey> Keys => keys;

    public bool HasKeys => !keys.IsEmpty;

    public int Count => boundaries.Count - 1;

    /// <summary>The bytes of all commands.</summary>
    public ReadOnlyMemory<byte> Bytes => new(buffer, boundaries[0], boundaries[Count] - boundaries[0]);

    /// <summary>The sum of <see cref="LogEntry.Size"/> for these commands.</summary>
    public long EntrySize => Bytes.Length + (long)Count * Overhead;

    /// <summary>What <see cref="LogEntry.Size"/> adds to the bytes of each command.</summary>
    public int Overhead => LogEntry.Overhead + (HasKeys ? LogEntry.KeyOverhead : 0);

    /// <summary>Returns the bytes of a command, counted from 0.</summary>
    public ReadOnlyMemory<byte> this[int number] => new(buffer, boundaries[number], boundaries[number + 1] - boundaries[number]);

    /// <summary>Returns the request of a command, counted from 0, given the command before all of them.</summary>
    public static RequestId GetRequest(Payload.Command first, int number) =>
        new(first.Request.Session, unchecked(first.Request.Sequence + 1 + (ulong)number));

    /// <summary>Returns the key of a command, counted from 0; null if it has none.</summary>
    public IdempotencyKey? GetKey(int number) => HasKeys ? keys.Span[number] : null;

    /// <summary>Creates a command, counted from 0, given the command before all of them.</summary>
    public Payload.Command Unpack(Payload first, int number) =>
        new(GetRequest((Payload.Command)first, number), ((Payload.Command)first).FirstUnanswered, this[number]) { Key = GetKey(number) };

    public PackedCommands Slice(int start, int count) =>
        new(buffer, boundaries.Slice(start, count + 1), HasKeys ? keys.Slice(start, count) : default);
}

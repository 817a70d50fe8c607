namespace RxRaft.Protocol;

/// <summary>One entry of the log.</summary>
/// <param name="Position">The term in which a leader created the entry, and its index.</param>
/// <param name="Payload">The content: a command for the state machine, or an entry of Raft itself.</param>
/// <remarks>§3.5.</remarks>
[Experimental("RXRAFT001")]
public sealed record LogEntry(LogPosition Position, Payload Payload)
{
    internal const int Overhead = 32;

    /// <summary>The bytes that an idempotency key adds, with the times of its command.</summary>
    internal const int KeyOverhead = 48;

    /// <summary>The index of the entry in the log.</summary>
    public LogIndex Index => Position.Index;

    /// <summary>The term in which a leader created the entry.</summary>
    public Term Term => Position.Term;

    /// <summary>
    /// The size of the entry in bytes, as all limits count it: the payload plus an overhead of 32 to 80 bytes.
    /// </summary>
    public int Size => SizeOf(Payload);

    /// <summary>Returns the <see cref="Size"/> of an entry with this payload.</summary>
    internal static int SizeOf(Payload payload) =>
        Overhead + (payload is Payload.Command command ? SizeOfCommand(command) + command.FenceSize : payload.Size);

    private static int SizeOfCommand(Payload.Command command) =>
        command.Bytes.Length + (command.Key is not null ? KeyOverhead : command.TimeSincePrevious != TimeSpan.Zero ? 10 : 0);
}

namespace RxRaft.Protocol;

/// <summary>The id of a client's session with the cluster.</summary>
/// <param name="Value">
/// The index of the log entry that opened the session; 0 means no session. The highest byte is the number of its state machine.
/// </param>
/// <remarks>§6.3.</remarks>
[Experimental("RXRAFT001")]
public readonly record struct SessionId(ulong Value) : IComparable<SessionId>
{
    /// <summary>No session. A command without a session may be applied twice if it is retried.</summary>
    public static readonly SessionId None;

    private const int IndexBits = 56;

    /// <summary>The state machine that the requests are for, even without a session: 0 for the main one, from 1 for the others.</summary>
    /// <remarks>Every command has a session id, so neither the log nor a message needs another field for its state machine.</remarks>
    internal int MachineNumber => (int)(Value >> IndexBits);

    /// <summary>The entry that opened the session; zero if there is no session.</summary>
    internal LogIndex OpenedAt => new(Value & ((1UL << IndexBits) - 1));

    internal static SessionId Create(int machineNumber, LogIndex openedAt) => new((ulong)machineNumber << IndexBits | openedAt.Value);

    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>C17</c>, or <c>M2:C17</c> for the state machine with the number 2.</summary>
    public override string ToString() => MachineNumber == 0 ? $"C{Value}" : $"M{MachineNumber}:C{OpenedAt.Value}";

    /// <summary>Whether the left session was opened earlier.</summary>
    public static bool operator <(SessionId left, SessionId right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left session was opened later.</summary>
    public static bool operator >(SessionId left, SessionId right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left session was opened earlier, or both are the same.</summary>
    public static bool operator <=(SessionId left, SessionId right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left session was opened later, or both are the same.</summary>
    public static bool operator >=(SessionId left, SessionId right) => left.CompareTo(right) >= 0;
}

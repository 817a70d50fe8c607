namespace RxRaft;

/// <summary>The id of a client's session with the cluster.</summary>
/// <param name="Value">The index of the log entry that opened the session; 0 means no session.</param>
/// <remarks>§6.3.</remarks>
public readonly record struct SessionId(ulong Value) : IComparable<SessionId>
{
    /// <summary>No session. A command without a session may be applied twice if it is retried.</summary>
    public static readonly SessionId None;

    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>C17</c>.</summary>
    public override string ToString() => $"C{Value}";

    /// <summary>Whether the left session was opened earlier.</summary>
    public static bool operator <(SessionId left, SessionId right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left session was opened later.</summary>
    public static bool operator >(SessionId left, SessionId right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left session was opened earlier, or both are the same.</summary>
    public static bool operator <=(SessionId left, SessionId right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left session was opened later, or both are the same.</summary>
    public static bool operator >=(SessionId left, SessionId right) => left.CompareTo(right) >= 0;
}

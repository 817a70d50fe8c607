namespace RxRaft.Protocol;

/// <summary>The id of a client's request. The answer carries the same id.</summary>
/// <param name="Session">The client's session.</param>
/// <param name="Sequence">
/// The number of the request in the session. It starts at 1, increases with each request, and stays the same when a request
/// is retried. Without a session: any number that no other request uses.
/// </param>
/// <remarks>§6.3.</remarks>
[Experimental("RXRAFT001")]
public readonly record struct RequestId(SessionId Session, ulong Sequence) : IComparable<RequestId>
{
    /// <summary>Whether the request belongs to a session. Otherwise a command may be applied twice if it is retried.</summary>
    public bool HasSession => Session.OpenedAt != LogIndex.Zero;

    /// <inheritdoc/>
    public int CompareTo(RequestId other) =>
        Session.CompareTo(other.Session) is var bySession and not 0 ? bySession : Sequence.CompareTo(other.Sequence);

    /// <summary>Returns a text like <c>C17/3</c>.</summary>
    public override string ToString() => $"{Session}/{Sequence}";

    /// <summary>Whether the left id is lower, by session, then by sequence number.</summary>
    public static bool operator <(RequestId left, RequestId right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left id is higher, by session, then by sequence number.</summary>
    public static bool operator >(RequestId left, RequestId right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left id is lower or equal.</summary>
    public static bool operator <=(RequestId left, RequestId right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left id is higher or equal.</summary>
    public static bool operator >=(RequestId left, RequestId right) => left.CompareTo(right) >= 0;
}

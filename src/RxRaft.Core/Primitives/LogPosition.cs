namespace RxRaft.Protocol;

/// <summary>The term and index of a log entry. Positions are ordered by term, then by index.</summary>
/// <param name="Term">The term in which a leader created the entry.</param>
/// <param name="Index">The index of the entry.</param>
/// <remarks>§3.6.1: a log is more up-to-date than another if the position of its last entry is greater.</remarks>
[Experimental("RXRAFT001")]
public readonly record struct LogPosition(Term Term, LogIndex Index) : IComparable<LogPosition>
{
    /// <summary>The position before the first entry: term 0, index 0. All logs match there.</summary>
    public static readonly LogPosition Zero;

    /// <inheritdoc/>
    public int CompareTo(LogPosition other) =>
        Term.CompareTo(other.Term) is var byTerm and not 0 ? byTerm : Index.CompareTo(other.Index);

    /// <summary>Returns a text like <c>T4#7</c>.</summary>
    public override string ToString() => $"{Term}{Index}";

    /// <summary>Whether a log that ends at the left position is less up-to-date.</summary>
    public static bool operator <(LogPosition left, LogPosition right) => left.CompareTo(right) < 0;

    /// <summary>Whether a log that ends at the left position is more up-to-date.</summary>
    public static bool operator >(LogPosition left, LogPosition right) => left.CompareTo(right) > 0;

    /// <summary>Whether a log that ends at the left position is at most as up-to-date.</summary>
    public static bool operator <=(LogPosition left, LogPosition right) => left.CompareTo(right) <= 0;

    /// <summary>Whether a log that ends at the left position is at least as up-to-date.</summary>
    public static bool operator >=(LogPosition left, LogPosition right) => left.CompareTo(right) >= 0;
}

using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A term, the logical clock of Raft. Terms only increase, and each has at most one leader.</summary>
/// <param name="Value">0 before the first election.</param>
/// <remarks>§3.3.</remarks>
public readonly record struct Term(ulong Value) : IComparable<Term>
{
    /// <summary>The term before the first election.</summary>
    public static readonly Term Zero;

    /// <summary>The term of the next election.</summary>
    /// <exception cref="OverflowException">This is the highest term, 2^64 - 1.</exception>
    [JsonIgnore]
    public Term Next => new(checked(Value + 1));

    /// <summary>Returns the fencing token that leader work and the handlers of outboxes get in this term: the same number.</summary>
    /// <exception cref="OverflowException">The term is 2^63 or more. <see cref="ProtocolOptions.MinTerm"/> stays far below.</exception>
    public long ToFencingToken() => checked((long)Value);

    internal static Term FromFencingToken(long token) => new(checked((ulong)token));

    /// <inheritdoc/>
    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>T4</c>.</summary>
    public override string ToString() => $"T{Value}";

    /// <summary>Whether the left term is earlier.</summary>
    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    /// <summary>Whether the left term is later.</summary>
    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    /// <summary>Whether the left term is earlier or equal.</summary>
    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    /// <summary>Whether the left term is later or equal.</summary>
    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;
}

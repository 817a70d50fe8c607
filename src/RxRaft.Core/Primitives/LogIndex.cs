using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>The index of an entry in the log, counted from 1. Index 0 is before the first entry.</summary>
/// <param name="Value">The number.</param>
public readonly record struct LogIndex(ulong Value) : IComparable<LogIndex>
{
    /// <summary>The index before the first entry.</summary>
    public static readonly LogIndex Zero;

    /// <summary>The next higher index.</summary>
    [JsonIgnore]
    public LogIndex Next => new(checked(Value + 1));

    /// <summary>The next lower index.</summary>
    /// <exception cref="OverflowException">This is index 0.</exception>
    [JsonIgnore]
    public LogIndex Previous => new(checked(Value - 1));

    /// <inheritdoc/>
    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>#7</c>.</summary>
    public override string ToString() => $"#{Value}";

    /// <summary>Returns the index a number of entries later.</summary>
    public static LogIndex operator +(LogIndex index, int entries) => new(checked(index.Value + (ulong)entries));

    /// <summary>Whether the left index is lower.</summary>
    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    /// <summary>Whether the left index is higher.</summary>
    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    /// <summary>Whether the left index is lower or equal.</summary>
    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    /// <summary>Whether the left index is higher or equal.</summary>
    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    /// <summary>Returns the lower of two indexes.</summary>
    public static LogIndex Min(LogIndex left, LogIndex right) => left < right ? left : right;

    /// <summary>Returns the higher of two indexes.</summary>
    public static LogIndex Max(LogIndex left, LogIndex right) => left > right ? left : right;
}

using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>
/// The number of a round. A round is the requests that a node sends at the same time, to one or more nodes. They all carry its
/// number, and so do the replies.
/// </summary>
/// <param name="Value">It increases with each round, and starts again at 0 when the node starts.</param>
/// <remarks>
/// §6.4 calls it "a new round of heartbeats": with it, a leader checks whether it is still the leader. Pre-candidates start
/// rounds, too. The rounds of <see cref="RaftMessage.ReadIndex"/> are random numbers instead.
/// </remarks>
[Experimental("RXRAFT001")]
public readonly record struct Round(ulong Value) : IComparable<Round>
{
    /// <summary>The number before the first round.</summary>
    public static readonly Round Zero;

    /// <summary>The number of the next round.</summary>
    [JsonIgnore]
    public Round Next => new(checked(Value + 1));

    /// <inheritdoc/>
    public int CompareTo(Round other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>R12</c>.</summary>
    public override string ToString() => $"R{Value}";

    /// <summary>Whether the left round is earlier.</summary>
    public static bool operator <(Round left, Round right) => left.Value < right.Value;

    /// <summary>Whether the left round is later.</summary>
    public static bool operator >(Round left, Round right) => left.Value > right.Value;

    /// <summary>Whether the left round is earlier or equal.</summary>
    public static bool operator <=(Round left, Round right) => left.Value <= right.Value;

    /// <summary>Whether the left round is later or equal.</summary>
    public static bool operator >=(Round left, Round right) => left.Value >= right.Value;
}

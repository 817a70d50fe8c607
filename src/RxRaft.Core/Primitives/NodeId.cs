namespace RxRaft;

/// <summary>The id of a node. A node keeps it for the lifetime of the cluster. The dissertation calls nodes <i>servers</i>.</summary>
/// <param name="Value">Any number from 1, unique in the cluster.</param>
public readonly record struct NodeId(ulong Value) : IComparable<NodeId>
{
    /// <inheritdoc/>
    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    /// <summary>Returns a text like <c>S3</c>.</summary>
    public override string ToString() => $"S{Value}";

    /// <summary>Whether the left id is lower.</summary>
    public static bool operator <(NodeId left, NodeId right) => left.Value < right.Value;

    /// <summary>Whether the left id is higher.</summary>
    public static bool operator >(NodeId left, NodeId right) => left.Value > right.Value;

    /// <summary>Whether the left id is lower or equal.</summary>
    public static bool operator <=(NodeId left, NodeId right) => left.Value <= right.Value;

    /// <summary>Whether the left id is higher or equal.</summary>
    public static bool operator >=(NodeId left, NodeId right) => left.Value >= right.Value;
}

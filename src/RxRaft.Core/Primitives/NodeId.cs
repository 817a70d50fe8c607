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

/// <summary>Comparisons of optional node ids without boxing. The general ones of <see cref="Option{A}"/> box.</summary>
internal static class NodeIdExtensions
{
    /// <summary>Whether the optional id is this id.</summary>
    public static bool Is(this Option<NodeId> option, NodeId node) => option.IsSome && option.IfNone(default(NodeId)) == node;

    /// <summary>Whether both options hold the same id, or both are none.</summary>
    public static bool IsSameAs(this Option<NodeId> left, Option<NodeId> right) =>
        left.IsSome == right.IsSome && left.IfNone(default(NodeId)) == right.IfNone(default(NodeId));
}

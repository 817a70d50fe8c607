namespace RxRaft;

/// <summary>The current leader and term according to one node.</summary>
public readonly record struct Leadership
{
    internal Leadership(NodeId? leader, Term term) => (Leader, Term) = (leader, term);

    /// <summary>
    /// The leader of the term. Null while the node has received no message from it, while the node is the leader itself but does not hold
    /// its lease, and after the node has stopped.
    /// </summary>
    public NodeId? Leader { get; init; }

    /// <summary>The node's current term.</summary>
    public Term Term { get; init; }

    /// <summary>Returns, for example, "S3 leads T4" or "no leader in T4".</summary>
    public override string ToString() => Leader is { } leader ? $"{leader} leads {Term}" : $"no leader in {Term}";
}

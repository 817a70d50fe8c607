namespace RxRaft;

/// <summary>The current leader and term according to one node.</summary>
/// <param name="Leader">
/// The leader of the term. None while the node has received no message from it, while the node is the leader itself but does not hold its
/// lease, and after the node has stopped.
/// </param>
/// <param name="Term">The node's current term.</param>
public readonly record struct Leadership(Option<NodeId> Leader, Term Term)
{
    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(Leadership other) => Leader.IsSameAs(other.Leader) && Term == other.Term;

    /// <inheritdoc/>
    public override int GetHashCode() => Term.GetHashCode();

    /// <summary>Returns, for example, "S3 leads T4" or "no leader in T4".</summary>
    public override string ToString() => Leader.Case is NodeId leader ? $"{leader} leads {Term}" : $"no leader in {Term}";
}

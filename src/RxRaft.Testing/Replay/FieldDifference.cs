namespace RxRaft.Testing;

/// <summary>A field with different values in two states of a node.</summary>
/// <param name="Path">The path of the field in the state, such as <c>Role.Leader.Followers[S2].MatchIndex</c>.</param>
/// <param name="First">The value in the first state as text; a dash if the field does not exist there.</param>
/// <param name="Second">The value in the second state, likewise.</param>
[Experimental("RXRAFT001")]
public sealed record FieldDifference(string Path, string First, string Second)
{
    /// <summary>Returns a text such as <c>CommitIndex: #3 -> #4</c>.</summary>
    public override string ToString() => $"{Path}: {First} -> {Second}";
}

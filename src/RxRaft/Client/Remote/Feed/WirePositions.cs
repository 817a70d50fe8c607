using RxRaft.Wire;

namespace RxRaft;

/// <summary>Converts positions to and from the messages of client.proto.</summary>
internal static class WirePositions
{
    public static Position ToWire(this FeedPosition position) =>
        new() { ClusterIdentity = position.History.Value, Term = position.Term.Value, Index = position.Index.Value };

    public static FeedPosition ToFeedPosition(this Position position) =>
        new(new ClusterIdentity(position.ClusterIdentity), new Term(position.Term), new LogIndex(position.Index));
}

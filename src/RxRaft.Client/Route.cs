using System.Diagnostics;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>The node that a client uses, while that node, its term and its leader stay the same.</summary>
/// <param name="Connection">Null while no node is connected.</param>
/// <param name="Term">The node's term.</param>
/// <param name="Leader">The node's leader, or 0.</param>
/// <param name="Replaced">Cancelled when another route replaces this one. Open requests are then repeated.</param>
internal sealed record Route(NodeConnection? Connection, ulong Term, ulong Leader, CancellationToken Replaced)
{
    private readonly long createdAt = Stopwatch.GetTimestamp();

    /// <summary>The time since the client began to use this route.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(createdAt);

    /// <summary>Orders nodes from the worst to the best. A leader that is cut off loses against a follower in a later term.</summary>
    public static (bool, bool, ulong, bool) Rank(NodeId node, Status status) =>
        (status.IsReady, status.Leader != 0, status.Term, status.Leader == node.Value);
}

using System.Threading;

namespace RxRaft;

/// <summary>The node that a client uses, while that node, its term and its leader stay the same.</summary>
/// <param name="Connection">Null while no node is connected.</param>
/// <param name="Leader">The node's leader, or 0.</param>
/// <param name="Since">When the client began to use this route.</param>
/// <param name="Replaced">Cancelled when another route replaces this one. Open requests are then repeated.</param>
internal sealed record Route(NodeConnection? Connection, ulong Leader, MonotonicTime Since, CancellationToken Replaced);

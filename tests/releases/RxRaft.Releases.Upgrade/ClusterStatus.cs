namespace RxRaft.Releases.Upgrade;

/// <summary>The members of the answer to <c>GET /raft</c> that the check needs. Every release must have them.</summary>
internal sealed record ClusterStatus(int? Leader, ulong Term, int LibraryLevel, NodeReport Node);

/// <summary>The node that has answered.</summary>
internal sealed record NodeReport(string Version);

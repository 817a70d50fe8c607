using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>The cluster that a restore or a recovery has created. After a dry run, the identity and the term are only examples.</summary>
/// <param name="Directory">The full path of the data directory.</param>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="ClusterIdentity">Its new <see cref="RxRaft.ClusterIdentity"/> as text.</param>
/// <param name="Node">The id of its only member. All other nodes must start with empty directories.</param>
/// <param name="Term">The term in which it starts: usually the Unix time in milliseconds.</param>
/// <param name="LastIndex">The index of the last entry that was kept.</param>
/// <param name="LastTerm">The term of that entry.</param>
/// <param name="Warnings">What the operator must check or do, one line each.</param>
internal sealed record NewClusterReport(
    string Directory, string Cluster, string ClusterIdentity, ulong Node, ulong Term, ulong LastIndex, ulong LastTerm,
    IReadOnlyList<string> Warnings);

using System.Net;

namespace RxRaft.Samples.KeyValue;

/// <summary>What the command line selects.</summary>
internal closed record Command
{
    public sealed record Help(string Text) : Command;

    public sealed record Cluster(ClusterOptions Options) : Command;

    public sealed record Node(StoreOptions Options) : Command;

    public sealed record Probe(ProbeOptions Options) : Command;
}

/// <summary>Options of a cluster of three processes on this host.</summary>
/// <param name="DataDirectory">Its subdirectories 1, 2 and 3 are the data directories of the nodes.</param>
/// <param name="FirstClientPort">Where node 1 listens for clients. The other nodes use the ports after it.</param>
/// <param name="FirstRaftPort">Where node 1 listens for other nodes. The other nodes use the ports after it.</param>
/// <param name="Password">Password that clients must send.</param>
/// <param name="SharedArguments">Arguments that are passed to all nodes.</param>
internal sealed record ClusterOptions(
    string DataDirectory, int FirstClientPort, int FirstRaftPort, Option<string> Password, Seq<string> SharedArguments);

/// <summary>Options of a probe, which checks whether a node answers.</summary>
/// <param name="RequiresReadiness">Whether the probe fails if the node cannot serve requests.</param>
internal sealed record ProbeOptions(EndPoint EndPoint, Option<string> Password, bool RequiresReadiness);

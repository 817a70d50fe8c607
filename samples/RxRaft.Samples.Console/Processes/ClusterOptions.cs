namespace RxRaft.Samples;

/// <summary>The options of a cluster on this computer. The first node starts the processes of the others.</summary>
/// <param name="Processes">The number of nodes at the start.</param>
/// <param name="Data">The directory with the data directories of the nodes, 1, 2 and so on.</param>
/// <param name="Port">The port of the first node; the other nodes use the next ports. None: any free ports.</param>
internal sealed record ClusterOptions(int Processes, string Data, Option<int> Port, ClusterName Name, ProtocolOptions Settings)
{
    /// <summary>The directory with the journals of the nodes, 1, 2 and so on. None: no journals.</summary>
    public Option<string> Journal { get; init; }
}

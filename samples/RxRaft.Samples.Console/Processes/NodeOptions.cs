using System.Net;

namespace RxRaft.Samples;

/// <summary>The options of a node that runs in its own process.</summary>
/// <param name="Cluster">The addresses of all nodes, this one included. A blank node bootstraps or joins their cluster.</param>
/// <param name="Listen">The local address of this node.</param>
/// <param name="Data">The directory of the node's storage.</param>
internal sealed record NodeOptions(NodeId Self, NodeAddresses Cluster, IPEndPoint Listen, string Data)
{
    public static readonly ClusterName DefaultName = new("console");

    /// <summary>Election timeouts of 150 to 300 ms, and a heartbeat every 50 ms.</summary>
    public static readonly ProtocolOptions DefaultSettings = CreateSettings(
        ProtocolOptions.Paper.MinElectionTimeout, ProtocolOptions.Paper.MaxElectionTimeout);

    /// <summary>The name of the cluster. Nodes reject connections of other clusters.</summary>
    public ClusterName Name { get; init; } = DefaultName;

    /// <summary>Whether the node is not an initial member, but waits until it is added to the running cluster.</summary>
    public bool Join { get; init; }

    /// <summary>The files for TLS; none for plain text.</summary>
    public Option<TlsFiles> Tls { get; init; }

    /// <summary>Whether plain text is also allowed between different hosts.</summary>
    public bool AllowPlaintext { get; init; }

    public ProtocolOptions Settings { get; init; } = DefaultSettings;

    /// <summary>The directory in which every step of the node is recorded. None: no journal.</summary>
    public Option<string> Journal { get; init; }

    /// <summary>Whether the node prints lines instead of a live view, even in a terminal.</summary>
    public bool Plain { get; init; }

    /// <summary>Whether the node stops when standard input ends, because its parent process has ended.</summary>
    public bool WithParent { get; init; }

    /// <summary>Creates settings with a heartbeat interval of a third of the minimum election timeout.</summary>
    public static ProtocolOptions CreateSettings(TimeSpan minElectionTimeout, TimeSpan maxElectionTimeout) =>
        ProtocolOptions.Paper with
        {
            MinElectionTimeout = minElectionTimeout,
            MaxElectionTimeout = maxElectionTimeout,
            HeartbeatInterval = minElectionTimeout / 3,
            MinTerm = 0,        // T1, T2 and so on, as in the paper: nothing here uses the term as a fencing token
        };

    /// <summary>Returns the command line that starts this node as a child process.</summary>
    public Seq<string> ToChildArguments() =>
        Seq("node", "--id", $"{Self.Value}", "--cluster", Address.FormatCluster(Cluster), "--data", Data, "--name", $"{Name}")
            .Concat(Seq(
                "--election-ms",
                $"{Settings.MinElectionTimeout.TotalMilliseconds}-{Settings.MaxElectionTimeout.TotalMilliseconds}"))
            .Concat(Join ? Seq1("--join") : [])
            .Concat(Journal.Map(directory => Seq("--journal", directory)).IfNone([]))
            .Concat(Seq("--plain", "--with-parent")).Strict();
}

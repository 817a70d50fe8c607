using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>Options of a Raft node, usually bound from a configuration section.</summary>
/// <remarks>
/// All options are validated when the host starts. Invalid values and unknown names are reported together, each with its name and value.
/// The election timeouts, the heartbeat interval and the clock drift bound belong to the cluster: new values apply when all voters have
/// been started with them.
/// In the host's environment Development, the required options may all be missing, unless <see cref="Join"/> or <see cref="Tls"/> is set.
/// The node then forms a single-node cluster, at a free loopback port.
/// </remarks>
public sealed record RaftOptions : CommonNodeOptions
{
    /// <summary>Name of the cluster, the same on every node; see <see cref="ClusterName"/>. Required.</summary>
    public string Cluster { get; set; } = "";

    /// <summary>Id of this node, unique in the cluster. Set either this or <see cref="IdFromHostName"/>.</summary>
    public ulong? Id { get; set; }

    /// <summary>
    /// Derives the id of this node from the number at the end of the host name, plus 1. The pods kv-0, kv-1 and kv-2 of a
    /// Kubernetes StatefulSet are the nodes 1, 2 and 3.
    /// </summary>
    public bool IdFromHostName { get; set; }

    /// <summary>
    /// Address where this node listens for other nodes: an IP address and a port, such as [::]:7000 for all interfaces. Required.
    /// </summary>
    public string Listen { get; set; } = "";

    /// <summary>
    /// Addresses of all nodes by id, including this one. An address is a host name or an IP address, and a port. Host names are
    /// resolved again after a failure. If all these nodes answer and are blank, they can become a new cluster: see
    /// <see cref="CommonNodeOptions.IsDataDisposable"/>. If some already belong to a cluster, its leader adds this node, unless it was
    /// removed before. The list never removes a member.
    /// This node announces its own entry. It learns the addresses of members that are added or move later from the log.
    /// </summary>
    public Dictionary<string, string> Peers { get; init; } = [];

    /// <summary>Whether a blank node waits until an operator adds it, instead of bootstrapping a cluster or asking to join.</summary>
    public bool Join { get; set; }

    /// <summary>
    /// Directory for the log and the snapshots of this node. Required, except in the host's environment Development or with
    /// <see cref="AllowInMemoryStorage"/>.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// The number N of the subdirectory generation-N of <see cref="DataDirectory"/> that has the data. Above 0; by default there is no
    /// subdirectory. For each restore, raise it and restore into the new subdirectory, so that the old data stays. Once a restored cluster
    /// has served, the node refuses to start with a lower number.
    /// </summary>
    public int? DataGeneration { get; set; }

    /// <summary>
    /// Whether the node may start without a <see cref="DataDirectory"/>, for tests. It then loses its data at a restart, and the other
    /// nodes reject it. By default false.
    /// </summary>
    public bool AllowInMemoryStorage { get; set; }

    /// <summary>
    /// Records all inputs of the node in a <see cref="RxRaft.Recording.Journal"/>, for a later replay. By default nothing is
    /// recorded.
    /// </summary>
    public RaftJournalOptions? Journal { get; set; }

    /// <summary>Sizes of files and writes in <see cref="DataDirectory"/>, and its reserve of free space.</summary>
    public FileStorageOptions Storage { get; set; } = new();

    /// <summary>Certificates for mutual TLS between the nodes. By default plain text.</summary>
    public TlsOptions? Tls { get; set; }

    /// <inheritdoc cref="TcpTransportOptions.AllowPlaintext"/>
    public bool AllowPlaintext { get; set; }

    /// <inheritdoc cref="TcpTransportOptions.Clients"/>
    public Dictionary<string, ClientPermissions> Clients { get; init; } = [];

    /// <summary>
    /// Address of the server that <c>AddOperatorServer</c> adds: an IP address and a port. By default the address of <see cref="Listen"/>,
    /// with a port that is higher by 1,000.
    /// </summary>
    public string? OperatorListen { get; set; }

    /// <summary>Limits and timeouts of the connections between the nodes.</summary>
    public TcpConnectionOptions Transport { get; set; } = new();

    /// <summary>
    /// Whether a leader transfers leadership before it stops with its host. By default on. Turn it off if all nodes stop at the same
    /// time, because then no node can take over.
    /// </summary>
    public bool TransferLeadershipOnShutdown { get; set; } = true;

    /// <summary>
    /// Maximum time for the running handlers of outboxes to finish before a planned handover. When the host stops, the leader services
    /// then get the same time to return, and so does the transfer of leadership. By default 5 s.
    /// The shutdown timeout of the host, 30 s by default, limits all three.
    /// </summary>
    public TimeSpan LeadershipTransferTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether the host stops if the node halts, so that both can be restarted. By default on. It also sets
    /// <see cref="Environment.ExitCode"/> to 1, unless it is already set. A <c>Main</c> that returns a number should return
    /// that value.
    /// </summary>
    public bool StopHostOnFailure { get; set; } = true;

    /// <summary>Limits for the health check.</summary>
    public RaftHealthOptions Health { get; set; } = new();

    /// <summary>Why <see cref="SingleNode"/> has described the cluster, for a warning; null if the application has.</summary>
    internal string? SingleNodeReason { get; set; }

    /// <summary>Whether the node refuses to start with an outbox that has no handler.</summary>
    internal bool RequiresOutboxHandlers { get; set; } = true;

    internal bool HasOperatorServer { get; set; }

    /// <summary>Unknown names and ambiguous values in the configuration section.</summary>
    internal Seq<string> BindingProblems { get; set; } = [];

    /// <summary>Returns the id that <see cref="IdFromHostName"/> derives: 1 for kv-0 and for kv-0.kv.default.</summary>
    /// <returns>Null if the name does not end in a hyphen and a number.</returns>
    public static NodeId? GetIdFromHostName(string hostName)
    {
        ArgumentNullException.ThrowIfNull(hostName);
        return OptionParsing.ParseIdFromHostName(hostName).ToOption().ToNullable();
    }
}

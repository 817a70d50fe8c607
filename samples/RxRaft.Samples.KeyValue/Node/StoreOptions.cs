using System.Net;
using Microsoft.Extensions.Logging;

namespace RxRaft.Samples.KeyValue;

/// <summary>Options of one node of the store.</summary>
/// <param name="NodeId">Id of this node.</param>
/// <param name="RaftAddresses">Addresses at which the nodes reach each other. A blank node bootstraps or joins their cluster.</param>
/// <param name="ClientAddresses">Addresses at which clients reach the nodes.</param>
/// <param name="DataDirectory">Directory of this node's log and snapshots.</param>
internal sealed record StoreOptions(
    NodeId NodeId, NodeAddresses RaftAddresses, NodeAddresses ClientAddresses, string DataDirectory)
{
    public const long DefaultMaxClientMemoryBytes = 128 << 20;

    public static readonly ClusterName DefaultCluster = new("kv");

    public static readonly TimeSpan DefaultRequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Settings with election timeouts of 1 to 2 s. A leader whose process ends is replaced without waiting for them.</summary>
    public static readonly ProtocolOptions DefaultSettings =
        CreateSettings(ProtocolOptions.Default.MinElectionTimeout, ProtocolOptions.Default.MaxElectionTimeout);

    /// <summary>Name of the cluster. Nodes reject connections from other clusters.</summary>
    public ClusterName Cluster { get; init; } = DefaultCluster;

    /// <summary>Where this node listens for other nodes.</summary>
    public required IPEndPoint RaftEndPoint { get; init; }

    /// <summary>Where this node listens for clients.</summary>
    public required IPEndPoint ClientEndPoint { get; init; }

    /// <summary>Whether a blank node waits until an operator adds it, instead of bootstrapping a cluster or asking to join.</summary>
    public bool Join { get; init; }

    /// <summary>TLS between the nodes; none for plain text.</summary>
    public Option<TlsFiles> Tls { get; init; }

    /// <summary>Whether nodes may use plain text on addresses other than loopback.</summary>
    public bool AllowPlaintext { get; init; }

    /// <summary>Password that clients must send. Without one, only clients on this host can connect.</summary>
    public Option<string> Password { get; init; }

    /// <summary>Password of the user "operator". The password of the applications must not be enough to remove members.</summary>
    public Option<string> OperatorPassword { get; init; }

    /// <summary>How long a request waits for a leader and for its result.</summary>
    public TimeSpan RequestTimeout { get; init; } = DefaultRequestTimeout;

    /// <summary>Limit for the unread replies and half-sent requests of all clients together.</summary>
    public long MaxClientMemoryBytes { get; init; } = DefaultMaxClientMemoryBytes;

    public ProtocolOptions Settings { get; init; } = DefaultSettings;

    /// <summary>Whether the node stops when its standard input ends, which means that the parent process has exited.</summary>
    public bool StopsWithParent { get; init; }

    /// <summary>How long a stopping node waits for pending requests. Short if all nodes stop together.</summary>
    public TimeSpan DrainTimeout => TimeSpan.FromSeconds(StopsWithParent ? 1 : 5);

    /// <summary>Minimum level of the log on standard error; none for no log.</summary>
    public Option<LogLevel> MinLogLevel { get; init; }

    public static ProtocolOptions CreateSettings(TimeSpan minElectionTimeout, TimeSpan maxElectionTimeout) =>
        ProtocolOptions.Default with
        {
            MinElectionTimeout = minElectionTimeout,
            MaxElectionTimeout = maxElectionTimeout,
            HeartbeatInterval  = minElectionTimeout / (minElectionTimeout.TotalSeconds < 1 ? 6 : 4),    // short timeouts need more margin
            Limits             = Limits.Default with { MaxCommandBytes = 2 << 20 },     // above the largest request
            Snapshots          = new() { Entries = 100_000, Bytes = 64 << 20 },         // takes about a second to load
        };
}

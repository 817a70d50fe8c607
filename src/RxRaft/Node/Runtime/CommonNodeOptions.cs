using System.Threading;

namespace RxRaft;

/// <summary>The options of every node, with a host (<c>RaftOptions</c>) or without one (<see cref="RaftNodeOptions"/>).</summary>
/// <remarks>A node reads them once, when it starts.</remarks>
public abstract record CommonNodeOptions
{
    /// <summary>The timeouts and limits of the algorithm; by default those of <see cref="ProtocolOptions.Default"/>.</summary>
    /// <remarks>
    /// <c>AddRaft</c> reads these options from its section itself, as <c>MinElectionTimeout</c> or <c>Limits:MaxCommandBytes</c>. There,
    /// <c>MinElectionTimeout</c> alone works like <see cref="ProtocolOptions.WithElectionTimeout"/>. If you bind a section yourself, their
    /// names begin with <c>Protocol:</c>.
    /// </remarks>
    public ProtocolOptions Protocol
    {
        get;
        set => field = CopyForBinding(value ?? throw new ArgumentNullException(nameof(value)));
    } = CopyForBinding(ProtocolOptions.Default);

    /// <summary>
    /// The time after which a command or a read, with all its retries, fails with an exception that names the cause. Above 0 and at most
    /// one day, or <see cref="Timeout.InfiniteTimeSpan"/> (<c>-00:00:00.001</c>) for no limit. By default 10 s.
    /// </summary>
    /// <remarks>It may end a little later: by 2 % or 20 ms, plus one heartbeat interval.</remarks>
    public TimeSpan RequestTimeout { get; set; } = RequestTimeouts.Default;

    /// <summary>
    /// Whether the node checks its state machine: it applies a command several times, also with another order of .NET's hash collections,
    /// to a restored state and with another order of strings. At a difference it stops applying, with
    /// <see cref="AlarmKind.ApplyStopped"/>.
    /// By default null, which means only in the environment Development.
    /// </summary>
    /// <remarks>
    /// Commands are skipped so that the checks take about 2 % of the time. A state of more than 100,000 values is only checked for changes
    /// in place. Without a host, the environment is read from <c>DOTNET_ENVIRONMENT</c> or <c>ASPNETCORE_ENVIRONMENT</c>.
    /// The node also checks <c>ChangedBy</c>, without that limit: after each change, it runs each observed query for all its arguments.
    /// </remarks>
    public bool? CheckDeterminism { get; set; }

    /// <summary>
    /// The code of a contract change that the node accepts without a new feature level, or several codes separated by commas. The error
    /// of the refused start contains the code. By default null: no change is accepted.
    /// </summary>
    /// <remarks>
    /// Use it where you cannot add a <see cref="FeatureLevelAttribute"/>, as for a type of another library. You must then make sure that
    /// each release can read the data of the other. A code is valid for only one pair of contracts, so it can stay in the configuration.
    /// When all members have the new contract, the cluster records it. A single node in Development accepts every change.
    /// </remarks>
    public string? AcceptContract { get; set; }

    /// <summary>
    /// Whether blank nodes with a state machine create an empty cluster by themselves, also after they have all lost their data. Otherwise
    /// an operator creates the cluster, once. By default null, which means only in the environment Development, with in-memory storage, in
    /// virtual time, or if the environment variable <c>RXRAFT_DISPOSABLE_DATA</c> is <c>true</c>.
    /// </summary>
    /// <remarks>Use it for tests and demos. Nodes without a state machine have no data to lose, and always start by themselves.</remarks>
    public bool? IsDataDisposable { get; set; }

    /// <summary>Returns a deep copy. The .NET binder changes an existing object, even if its properties are init-only.</summary>
    private static ProtocolOptions CopyForBinding(ProtocolOptions protocol) => protocol is { Limits: not null, Snapshots: not null }
        ? protocol with { Limits = protocol.Limits with { }, Snapshots = protocol.Snapshots with { } }
        : protocol;     // the start of the node reports what is missing
}

namespace RxRaft.Transport;

/// <summary>The certificates of a transport or a client, and the callbacks for their changes.</summary>
/// <param name="Options">Null if the user has given none.</param>
/// <param name="Cluster">The cluster that the certificates of the other side must name.</param>
/// <param name="Owner">For the names of threads.</param>
internal sealed record TlsSetup(TlsOptions? Options, ClusterName Cluster, string Owner)
{
    /// <summary>Says why the owner cannot use new certificates, apart from their dates and their trust.</summary>
    public Func<TlsOptions, Seq<string>> FindProblems { get; init; } = _ => [];

    /// <summary>Called on any thread.</summary>
    public Action<TransportEvent> Report { get; init; } = _ => { };

    /// <summary>Called with the message of an alarm, or with None if it is not active. On any thread, also without a change.</summary>
    public Action<AlarmKind, Option<string>> SetAlarm { get; init; } = (_, _) => { };
}

/// <summary>TLS, as the connections see it: a step that takes time and may fail. Thread-safe.</summary>
/// <remarks>
/// A handshake calls one of its two functions on the loop, also if its socket is closed meanwhile. It fails with a
/// <see cref="ConnectionRejectedException"/> if a certificate is not accepted. It throws if there is no free thread.
/// </remarks>
internal interface ITls : IDisposable
{
    /// <summary>The likely reason if the other side closes the connection after TLS. The exact one is in its log.</summary>
    string LikelyDisconnectReason { get; }

    /// <summary>When the own certificate or one of its issuers expires.</summary>
    DateTimeOffset Expiry { get; }

    /// <summary>Authenticates an outbound connection. A remote client does not know yet which node it reaches.</summary>
    void Connect(ISocket socket, NodeId? node, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed);

    /// <summary>Authenticates an inbound connection.</summary>
    void Accept(ISocket socket, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed);

    /// <inheritdoc cref="CertificateMonitor.Renew"/>
    void Renew(TlsOptions next);
}

/// <summary>A certificate that was trusted at the handshake. Its names are not checked yet.</summary>
internal interface IRemoteCertificate
{
    /// <summary>The current trust, and then its changes, on any thread.</summary>
    IObservable<Trust> Trust { get; }

    /// <summary>Says why it is not that of this node; null if it is.</summary>
    string? FindNodeProblem(NodeId node);

    /// <summary>Says why a remote client cannot use it; null if it can.</summary>
    string? FindClientProblem();

    /// <summary>Returns the client or node that it names; null if there is none.</summary>
    CertificateOwner? FindOwner();
}

using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Keeps a connection to every member, and selects the best one. So a fail-over needs no handshake. Thread-safe.</summary>
internal sealed class ConnectionPool : IAsyncDisposable
{
    private static readonly TimeSpan MinReconnectDelay = TimeSpan.FromMilliseconds(20), MaxReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>The first TLS handshake of a process is slow, whatever the silence timeout is.</summary>
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    private readonly RemoteClientOptions options;
    private readonly ClientVersion version;
    private readonly TlsAuthenticator? tls;
    private readonly DedicatedThreadScheduler? certificateChecks;
    private readonly Lock gate = new();
    private readonly Dictionary<string, Link> links = [];
    private CancellationTokenSource replaced = new();
    private Task reports = Task.CompletedTask;
    private volatile Route route;
    private bool isDisposed;

    public ConnectionPool(RemoteClientOptions options, ClientVersion version)
    {
        this.options = options;
        this.version = version;
        tls = options.CreateAuthenticator();
        route = new(Connection: null, Term: 0, Leader: 0, replaced.Token);
        Thread = new($"raft client of {options.Cluster}");
        if (tls is not null)
            certificateChecks = new CertificateMonitor(options.Platform, tls, options.FindTlsProblems, OnCertificateEvent).Start("client");
        lock (gate)
            foreach (var address in options.Addresses.Distinct()) AddLink(address, isConfigured: true);
    }

    public Route Route => route;

    /// <summary>Runs all connections.</summary>
    public SocketThread Thread { get; }

    /// <summary>Says why some nodes are not connected; empty if all are.</summary>
    public IReadOnlyList<string> DescribeProblems()
    {
        lock (gate)
            return [.. links.Values.Where(link => link.Status is null).Select(link => $"{link.Address}: {link.Problem ?? "connecting"}")];
    }

    /// <summary>Ends a subscription that would otherwise wait without end, because no node has called <c>ServeClients</c>.</summary>
    /// <exception cref="RaftRequestException">Every address has answered that it serves no clients.</exception>
    public void ThrowIfNeverServed()
    {
        lock (gate)
            if (links.Values.All(link => link.ServesNoClients))
                throw new RaftRequestException(
                    new RequestOutcome.Rejected(RejectionCause.InvalidRequest, string.Join("; ", DescribeProblems())));
    }

    /// <summary>Returns the route, the open connections from the best to the worst, and whether a first attempt has not ended.</summary>
    public (Route Route, List<NodeConnection> Connections, bool IsConnecting) GetConnections()
    {
        lock (gate)
            return (
                route, [.. links.Values.Where(link => link.Status is not null).OrderByDescending(Rank).Select(link => link.Connection!)],
                links.Values.Any(link => link is { Status: null, Problem: null }));
    }

    public async ValueTask DisposeAsync()
    {
        Link[] open;
        lock (gate) (isDisposed, open) = (true, [.. links.Values]);
        await Task.WhenAll(open.Select(link => link.Stop.CancelAsync())).ConfigureAwait(false);
        await Task.WhenAll(open.Select(link => link.Completion)).ConfigureAwait(false);
        Thread.Dispose();
        certificateChecks?.Dispose();
    }

    private void AddLink(string address, bool isConfigured)
    {
        var link = links[address] = new(address, isConfigured);
        link.Completion = Thread.Run(() => KeepConnectedAsync(link));
    }

    private async Task KeepConnectedAsync(Link link)
    {
        var stop = link.Stop.Token;
        var (address, handshake) = (PeerAddress.Parse(link.Address)!, NodeConnection.CreateHandshake(options.ClusterId, version, tls));
        var dialer = new Dialer(options.Platform, Thread, HandshakeTimeout) { LookupLifetime = MaxReconnectDelay };
        for (var failures = 1; !stop.IsCancellationRequested; failures++)
        {
            try
            {
                using var connection = await dialer.ConnectAsync(address, handshake, stop).ConfigureAwait(false);
                await connection.RunAsync(options.SilenceTimeout, status =>
                {
                    failures = 1;
                    UpdateLink(link, connection, status, failure: null);
                }, stop).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                UpdateLink(link, connection: null, status: null, failure);
            }

            var delay = ReconnectDelay.Calculate(failures, MinReconnectDelay, MaxReconnectDelay, Random.Shared.NextDouble());
            await Thread.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void OnCertificateEvent(TransportEvent raised)
    {
        if (raised is TransportEvent.CertificateProblem problem) Report(options.OnCertificateProblem, problem.Detail);
    }

    private void UpdateLink(Link link, NodeConnection? connection, Status? status, Exception? failure)
    {
        var problem = failure?.Message;
        bool hasChanged;
        lock (gate)
        {
            hasChanged = !link.Stop.IsCancellationRequested && (problem != link.Problem || connection != link.Connection);
            (link.Connection, link.Status, link.Problem) = (connection, status, problem);
            link.ServesNoClients = (failure as ConnectFailedException)?.Failures[0].Cause
                is ConnectionRejectedException { Reason: ConnectionRejectionReason.ClientNotServed };

            var best = links.Values.Where(other => other.Status is not null).MaxBy(Rank);
            SetRoute(best?.Connection, best?.Status?.Term ?? 0, best?.Status?.Leader ?? 0);
            if (best?.Status is { Members.Count: > 0 } known && !isDisposed) UpdateLearnedLinks(known);
        }

        if (hasChanged) Report(options.OnConnectionChanged, new(link.Address, problem));
    }

    /// <summary>Of equal nodes, the current one stays.</summary>
    private ((bool, bool, ulong, bool), bool) Rank(Link link) =>
        (Route.Rank(link.Connection!.Node, link.Status!), link.Connection == route.Connection);

    private void SetRoute(NodeConnection? connection, ulong term, ulong leader)
    {
        if ((connection, term, leader) == (route.Connection, route.Term, route.Leader)) return;

        (var previous, replaced) = (replaced, new());
        if (route.Connection is { } used) previous.Token.UnsafeRegister(_ => used.EndOverdueRequests(), state: null);
        route = new(connection, term, leader, replaced.Token);
        Thread.Post(previous.Cancel);       // not within the lock
    }

    /// <summary>Connects to the members that no configured address reaches, and disconnects from former ones.</summary>
    private void UpdateLearnedLinks(Status status)
    {
        var reached = links.Values.Where(link => link.IsConfigured).Select(link => link.Connection?.Node.Value).ToList();
        var wanted = status.Members.Where(member => !reached.Contains(member.Key) && options.FindProblem(member.Value) is null)
            .Select(member => member.Value).ToList();
        foreach (var address in wanted.Where(address => !links.ContainsKey(address))) AddLink(address, isConfigured: false);
        foreach (var link in links.Values.Where(link => !link.IsConfigured && !wanted.Contains(link.Address)).ToList())
        {
            // The node that has sent the list stays: it may not know its own address.
            if (link.Connection == route.Connection) continue;

            links.Remove(link.Address);
            _ = link.Stop.CancelAsync();
        }
    }

    /// <summary>Calls a function of the options on the thread pool, in order, because a logger may block.</summary>
    private void Report<T>(Action<T>? observer, T value)
    {
        if (observer is null) return;

        lock (gate) reports = reports.ContinueWith(_ => Call(), TaskScheduler.Default);

        void Call()
        {
            try
            {
                observer(value);
            }
            catch (Exception)
            {
                // A logger that fails must not end the attempts to connect.
            }
        }
    }

    /// <summary>One address, and the current connection to it. Changed within the lock.</summary>
    private sealed class Link(string address, bool isConfigured)
    {
        public string Address => address;

        /// <summary>Whether the address is from the options, and not learned from a node.</summary>
        public bool IsConfigured => isConfigured;

        public CancellationTokenSource Stop { get; } = new();

        public Task Completion { get; set; } = Task.CompletedTask;

        public NodeConnection? Connection { get; set; }

        /// <summary>Null exactly if there is no connection.</summary>
        public Status? Status { get; set; }

        public string? Problem { get; set; }

        /// <summary>Whether that is what the node has answered to the last attempt.</summary>
        public bool ServesNoClients { get; set; }
    }
}

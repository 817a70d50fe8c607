using System.Net;
using System.Reactive.Disposables;

namespace RxRaft.Transport;

/// <summary>Keeps a connection to one peer, as <see cref="PeerLink"/> decides.</summary>
/// <remarks>Any thread may create it and use its properties. Call its methods on the transport's loop.</remarks>
internal sealed class RemotePeer : IDisposable
{
    /// <summary>Longer than a peer waits between two attempts to connect.</summary>
    private static readonly TimeSpan IncompatibilityTime = TimeSpan.FromSeconds(5);

    private readonly TransportContext context;
    private readonly Dialer<WelcomedConnection> dialer;
    private readonly ReducerRunner<PeerLink, LinkInput, LinkEffect> link;
    private readonly DropReporter drops;
    private IDisposable watches = Disposable.Empty;
    private Connection? current;
    private WelcomedConnection? offered;
    private volatile RecentProblem? incompatibility;

    public RemotePeer(TransportContext context, NodeId id, Seq<HostAddress> addresses)
    {
        (this.context, Id, drops) = (context, id, new(id));
        Queue = new(context.Options, context.Monitor);
        link = new(context.Loop, new(id, context.LinkOptions), () => new LinkInput.Tick(Traffic), Interpret);
        dialer = new(context.Network, context.Loop, context.DialOptions, addresses)
        {
            ShakeHands = ShakeHands,
            OnConnected = OnWelcomed,
            OnFailed = ReportFailure,
            OnRefused = () => Step(new LinkInput.Refused()),
        };
    }

    public NodeId Id { get; }

    /// <summary>The messages to the peer.</summary>
    public SendQueue Queue { get; }

    /// <summary>The address in use.</summary>
    public EndPoint Address => dialer.Addresses.Current.ToEndPoint();

    /// <inheritdoc cref="PeerLink.IsAnswering"/>
    public bool IsAnswering => link.State.IsAnswering;

    /// <summary>The time of the last Raft message from the peer.</summary>
    public MonotonicTime LastReceivedAt { get; set; } = MonotonicTime.Never;

    /// <inheritdoc cref="ITransport.FindIncompatibility"/>
    public string? Incompatibility => incompatibility is { } problem && context.Loop.Time < problem.End ? problem.Text : null;

    private Traffic Traffic => current?.Traffic ?? Traffic.None;

    public void Start() => dialer.Step(new DialInput.Start());

    public void Step(LinkInput input) => link.Step(input);

    /// <summary>Sets the addresses for further attempts to connect. A working connection stays: the new addresses may be wrong.</summary>
    public void SetAddresses(Seq<HostAddress> addresses) => dialer.Step(new DialInput.SetAddresses(addresses));

    /// <summary>Checks that the process at the other end announces one of these addresses. Called periodically.</summary>
    public void CheckAnnouncement(Seq<string> expected)
    {
        if (!expected.IsEmpty && dialer.Addresses.HasAlternative) Step(new LinkInput.ExpectedAt(expected, dialer.Addresses.LastConnected));
    }

    /// <summary>Records that a message or a handshake was not understood. The first text stays, so that its alarm is logged once.</summary>
    public void ReportIncompatibility(string problem) =>
        incompatibility = new(Incompatibility ?? problem, context.Loop.Time + IncompatibilityTime);

    /// <summary>Called periodically.</summary>
    public void ReportDrops()
    {
        if (drops.Update(context.Loop.Time, Queue.DroppedMessages, isConnected: current is not null) is { } change)
            context.Monitor.Report(change);
    }

    public void Dispose()
    {
        link.Dispose();
        dialer.Dispose();
        offered?.Dispose();
        if (current is not null) Close("The transport was stopped");
    }

    private Action Interpret(LinkEffect effect) => effect switch
    {
        LinkEffect.Dial(var input) => () => dialer.Step(input),
        LinkEffect.Ping => () => current!.WriteControl(KeepAlive.Ping),
        LinkEffect.UseNew => () => Use(TakeOffered()),
        LinkEffect.DiscardNew => () => TakeOffered().Dispose(),
        LinkEffect.Drain => () => Queue.Drain(),
        LinkEffect.Close(var reason) => () => Close(reason),
        LinkEffect.ReportLoss => () => context.Monitor.PublishRefusal(Id),
    };

    private void ShakeHands(DialedSocket<WelcomedConnection> dialed)
    {
        var options = context.Options;
        var hello = Handshake.CreateHello(options.Cluster, options.NodeId, Id, options.GetClusterIdentity());
        hello.IsTentative = dialed.IsTentative;
        hello.Addresses.Add(options.GetOwnAddresses());
        dialed.Socket.SetUnresponsiveTimeout(options.UnresponsivePeerTimeout);
        OutboundHandshake.Begin(dialed, hello, context.Tls);
    }

    private void OnWelcomed(WelcomedConnection next)
    {
        offered = next;
        var pongInterval = TimeSpan.FromMilliseconds(next.Welcome.PongIntervalMs);
        var previousSilence = TimeSpan.FromMilliseconds(next.Welcome.PreviousSilenceMs);
        Step(new LinkInput.Welcomed(new(next.RoundTrip, pongInterval, previousSilence, next.Welcome.Address), Traffic));
    }

    private WelcomedConnection TakeOffered()
    {
        (var taken, offered) = (offered!, null);
        return taken;
    }

    private void Use(WelcomedConnection next)
    {
        var connection = current = next.Connection;
        watches = new CompositeDisposable(
            connection.WhenClosed(reason => Step(new LinkInput.Closed(reason.Message))),
            connection.ObserveTrust(trust => Step(new LinkInput.TrustChanged(trust))));
        connection.StartReading(context.Loop, () => ReadPongs(connection));
        connection.WriteControl(KeepAlive.Ping);        // confirms a tentative connection
        Queue.Attach(connection);
        context.Monitor.ReportConnected(new(Id, ConnectionDirection.Outbound, connection.Socket.RemoteEndPoint, (int)next.Welcome.Version));
    }

    private void ReadPongs(Connection connection)
    {
        while (connection.Frames.TryTake(Handshake.MaxFrameBytes, out var frame))
        {
            if (frame.Header.Kind == Proto.Kind.BusyPong) context.Monitor.BusyLinks.OnNext(Id);
            else if (frame.Header.Kind != Proto.Kind.Pong)
                throw new InvalidFrameException("The peer sent data after the handshake, which the protocol does not allow");
        }

        connection.ReadMore();
    }

    private void Close(string reason)
    {
        watches.Dispose();
        current!.Dispose();
        current = null;
        Queue.Detach();
        context.Monitor.Report(new TransportEvent.Disconnected(Id, ConnectionDirection.Outbound, reason));
    }

    private void ReportFailure(DialEffect.ReportFailure failure)
    {
        var (attempt, monitor) = (failure.Attempt, context.Monitor);
        var reason = attempt.Failures.Head.RejectionReason.Map(number => (ConnectionRejectionReason)number);
        monitor.CountFailedAttempt();
        if (reason.Is(ConnectionRejectionReason.WrongCluster)) monitor.ForeignPeers.OnNext(Id);
        if (reason.Is(ConnectionRejectionReason.NoCommonVersion))
            ReportIncompatibility($"{context.Options.NodeId} cannot connect to {Id}. {attempt.Message}");
        if (failure.IsNew) monitor.Report(new TransportEvent.ConnectFailed(Id, attempt.Address.ToEndPoint(), reason, attempt.Message));
    }

    private sealed record RecentProblem(string Text, MonotonicTime End);
}

using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Connects to one peer, on a thread. Only <see cref="RetryNow"/> and <see cref="Addresses"/> are thread-safe.</summary>
/// <remarks>
/// TCP repeats a lost request to connect only after a second or more. So while an attempt gets no answer, further ones start beside
/// it, and the first to succeed is used. The earlier ones continue, because the peer may only be far away. Each attempt is an
/// <see cref="AddressRace{T}"/> between the IP addresses of one address of the peer.
/// </remarks>
internal sealed class PeerConnector(
    TcpTransportOptions options, NodeId peer, EndPoint address, TlsAuthenticator? tls, TransportMonitor monitor, SocketThread thread)
    : IAsyncDisposable
{
    private const int MaxAttempts = 64;
    private const int MaxRememberedFailures = 16;
    private const int MaxImmediateRetries = 2;

    private readonly List<Attempt> attempts = [];                       // oldest first
    private readonly List<(EndPoint, string)> reportedFailures = [];    // since the last connection
    private readonly Dialer dialer = new(options.Platform, thread, options.HandshakeTimeout) { LookupLifetime = options.MaxReconnectDelay };
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private TaskCompletionSource? pause;
    private TimeSpan nextAttempt;
    private int failures;
    private long handshakes;                                            // begun since the last connection
    private bool mustRetryNow;
    private TimeSpan nextImmediateRedial;
    private int immediateRetries;                                       // left, since the last connection ended

    // Only tentative handshakes may overlap. The first connection to an IP address is not tentative, which saves it a round trip.
    private bool hasConnectedBefore;

    /// <summary>The addresses that the attempts use.</summary>
    public AddressRotation Addresses { get; } = new(address);

    /// <summary>Called for each attempt that the address of the peer refuses.</summary>
    public Action? OnRefused { get; init; }

    /// <summary>Ends the current delay between two attempts, because the peer is known to be running.</summary>
    public void RetryNow()
    {
        if (!Interlocked.Exchange(ref mustRetryNow, true)) WakeUp();
    }

    /// <summary>Lets the next attempt start at once: it ends a short interruption, or shows that the peer's process has ended.</summary>
    /// <remarks>The peer may close each new connection at once. Then the delay grows, until a connection has lasted.</remarks>
    public void OnConnectionEnded(TimeSpan lifetime)
    {
        if (lifetime > 2 * options.MaxReconnectDelay) failures = 0;
        immediateRetries = 0;
        if (clock.Elapsed < nextImmediateRedial) BackOff();
        else (nextAttempt, immediateRetries) = (TimeSpan.Zero, MaxImmediateRetries);
        nextImmediateRedial = clock.Elapsed + options.MaxReconnectDelay;
    }

    /// <summary>Tries to connect until an attempt succeeds.</summary>
    /// <returns>The connection, after its handshake. Null if it is no longer needed, or the caller cancelled.</returns>
    public async Task<OutboundConnection?> ConnectAsync(Func<bool> isNeeded, CancellationToken cancellationToken)
    {
        OutboundConnection? connected = null;
        while (!cancellationToken.IsCancellationRequested && isNeeded())
        {
            connected = CollectAttempts();
            if (connected is not null) break;

            if (Interlocked.Exchange(ref mustRetryNow, false))
            {
                (failures, nextAttempt) = (0, TimeSpan.Zero);
                dialer.ForgetAnswers();
            }

            if (clock.Elapsed >= nextAttempt) StartAttempt(cancellationToken);
            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }

        Abandon(_ => true);
        reportedFailures.Clear();
        handshakes = 0;
        return connected;
    }

    /// <summary>Waits for the remaining attempts, after their cancellation.</summary>
    public ValueTask DisposeAsync() => new(Task.WhenAll(attempts.Select(attempt => attempt.CleanUp)));

    /// <summary>Waits until the next attempt is due, or something has happened.</summary>
    private async Task PauseAsync(CancellationToken cancellationToken)
    {
        pause = new();
        using (thread.Schedule(TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerMillisecond, (nextAttempt - clock.Elapsed).Ticks)), WakeUp))
        using (cancellationToken.Register(WakeUp))
            await pause.Task.ConfigureAwait(false);
    }

    private void WakeUp() => thread.Post(() => pause?.TrySetResult());

    private void StartAttempt(CancellationToken cancellationToken)
    {
        nextAttempt = clock.Elapsed + options.KeepAliveInterval;
        if (attempts.Count >= MaxAttempts) return;
        if (!hasConnectedBefore && attempts.Exists(attempt => attempt is { IsOpen: true, IsClosed: false })) return;

        var target = Addresses.GetNext();
        var attempt = new Attempt(dialer, target, HandshakeAsync, failure => AdjustPace(target, failure));
        attempts.Add(attempt);
        attempt.Start(WakeUp, cancellationToken);
    }

    private async Task<OutboundConnection> HandshakeAsync(Attempt attempt, OutboundSocket socket, CancellationToken cancellationToken)
    {
        attempt.IsOpen = true;
        Abandon(other => !other.IsOpen && other.Address.Equals(attempt.Address));

        // Unlike a lost request to connect, a handshake costs the peer a thread and processor time. A peer that is slower than
        // these attempts would only ever get to those that have already timed out.
        if (++handshakes > options.UnresponsivePeerTimeout / options.KeepAliveInterval) BackOff();

        var hello = Handshake.CreateHello(options.Cluster, options.NodeId, peer, options.GetClusterIdentity());
        hello.IsTentative = hasConnectedBefore || attempt.Address is DnsEndPoint;
        hello.Addresses.Add(options.GetOwnAddresses());
        socket.Socket.Configure(options.UnresponsivePeerTimeout);
        var welcome = await socket.HandshakeAsync(hello, tls, cancellationToken).ConfigureAwait(false);
        return new(options, attempt.Address, socket, welcome, tls, thread);
    }

    /// <summary>Reports the attempts that have failed, and returns the first complete connection.</summary>
    private OutboundConnection? CollectAttempts()
    {
        attempts.RemoveAll(attempt => attempt.IsClosed && attempt.CleanUp.IsCompleted);
        while (attempts.Find(attempt => attempt is { IsClosed: false, HasEnded: true }) is { } attempt)
        {
            attempt.IsClosed = true;
            if (attempt.Failure is { } failure) Report(attempt.Address, failure);
            if (attempt.Connection is not { } connection) continue;

            hasConnectedBefore = true;
            Addresses.OnConnected(attempt.Address);
            return connection;
        }

        return null;
    }

    private void Abandon(Func<Attempt, bool> isSelected)
    {
        foreach (var attempt in attempts)
            if (!attempt.IsClosed && isSelected(attempt)) attempt.Abandon();
    }

    private void BackOff() => nextAttempt = clock.Elapsed + ReconnectDelay.Calculate(
        ++failures, options.MinReconnectDelay, options.MaxReconnectDelay, Random.Shared.NextDouble());

    /// <summary>Whether an accepted connection ended. A dying process closes its sockets one by one, and may still be listening.</summary>
    private static bool IsReset(Exception failure) =>
        failure is IOException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.NotConnected };

    /// <summary>Acts on the failure of one IP address at once, although the attempt may still wait for others.</summary>
    private void AdjustPace(EndPoint target, ConnectFailure failure)
    {
        // The network may recover at any moment. A relay shows such a failure by closing the connection to a peer that worked before.
        // Other failures persist, and each attempt costs the peer a log message, or the name server a query.
        var isPeerAuthenticated = tls is not null && failure.Step == ConnectStep.Hello;
        var isNetworkFailure = failure is { Cause: TimeoutException } or { Step: not ConnectStep.Lookup, Cause: SocketException }
            || (failure.Cause is IOException && hasConnectedBefore && !isPeerAuthenticated);

        // The peer may never have listened at the other addresses of its name.
        if (failure.IsRefusal && target.Equals(Addresses.Current) && (target is IPEndPoint || failure.Target.Equals(dialer.LastWorking)))
            OnRefused?.Invoke();
        else if (immediateRetries > 0 && !isPeerAuthenticated && IsReset(failure.Cause))
            (nextAttempt, immediateRetries) = (TimeSpan.Zero, immediateRetries - 1);
        else if (!isNetworkFailure) BackOff();
        WakeUp();
    }

    /// <summary>Counts a failed attempt, and reports it if its cause is new.</summary>
    private void Report(EndPoint target, ConnectFailedException failure)
    {
        monitor.CountFailedAttempt();
        var reason = failure.Failures[0].Cause switch
        {
            ConnectionRejectedException rejected => Some(rejected.Reason),
            InvalidFrameException invalid => Some(invalid.Reason),
            _ => Option<ConnectionRejectionReason>.None,
        };
        if (reason.Is(ConnectionRejectionReason.WrongCluster)) monitor.ForeignPeers.OnNext(peer);

        var detail = failure.Message;
        if (reportedFailures.Contains((target, detail))) return;

        if (reportedFailures.Count == MaxRememberedFailures) reportedFailures.RemoveAt(0);
        reportedFailures.Add((target, detail));
        monitor.Report(new TransportEvent.ConnectFailed(peer, target, reason, detail));
    }

    private sealed class Attempt
    {
        private readonly AddressRace<OutboundConnection> race;

        public Attempt(
            Dialer dialer, EndPoint address, Func<Attempt, OutboundSocket, CancellationToken, Task<OutboundConnection>> handshake,
            Action<ConnectFailure> onFailure)
        {
            Address = address;
            race = new(dialer, address, (socket, timeout) => handshake(this, socket, timeout)) { OnFailure = onFailure };
        }

        public EndPoint Address { get; }

        /// <summary>Whether one of its IP addresses has accepted the connection.</summary>
        public bool IsOpen { get; set; }

        /// <summary>Whether the race has ended: with a connection, with a failure, or cancelled.</summary>
        public bool HasEnded { get; private set; }

        /// <summary>Whether its result was collected, or is no longer needed.</summary>
        public bool IsClosed { get; set; }

        public OutboundConnection? Connection { get; private set; }

        public ConnectFailedException? Failure { get; private set; }

        /// <summary>Completes when nothing of this attempt runs any more. Never fails.</summary>
        public Task CleanUp { get; private set; } = Task.CompletedTask;

        public void Start(Action onEnded, CancellationToken cancellationToken) => CleanUp = RunAsync(onEnded, cancellationToken);

        public void Abandon()
        {
            IsClosed = true;
            race.Abandon();
        }

        private async Task RunAsync(Action onEnded, CancellationToken cancellationToken)
        {
            try
            {
                Connection = await race.RunAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ConnectFailedException or OperationCanceledException)
            {
                Failure = failure as ConnectFailedException;
            }

            HasEnded = true;
            onEnded();
            await race.WaitForStepsAsync().ConfigureAwait(false);
        }
    }
}

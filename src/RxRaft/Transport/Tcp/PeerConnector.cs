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
/// it, and the first to succeed is used. The earlier ones continue, because the peer may only be far away.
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
    private readonly Dictionary<DnsEndPoint, (Task<IPAddress[]> Result, TimeSpan Expiry)> lookups = [];
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private TaskCompletionSource? pause;
    private TimeSpan nextAttempt;
    private int failures;
    private long handshakes;                                            // begun since the last connection
    private bool mustRetryNow;
    private TimeSpan nextImmediateRedial;
    private int immediateRetries;                                       // left, since the last connection ended

    // Only tentative handshakes may overlap. The first connection is not tentative, which saves it a round trip.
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
            connected = await AdvanceAttemptsAsync(cancellationToken).ConfigureAwait(false);
            if (connected is not null) break;

            if (Interlocked.Exchange(ref mustRetryNow, false))
            {
                (failures, nextAttempt) = (0, TimeSpan.Zero);
                ForgetLookups(expiredAt: TimeSpan.MaxValue);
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
        if (attempts.Count >= MaxAttempts || (!hasConnectedBefore && attempts.Exists(attempt => attempt.IsOpen))) return;

        var target = Addresses.GetNext();
        try
        {
            var connection = new OutboundConnection(options, peer, target, tls, thread);        // throws if there is no free socket
            var attempt = new Attempt(connection);
            attempts.Add(attempt);
            attempt.Run(connection.OpenAsync(ResolveAsync, cancellationToken), WakeUp);
        }
        catch (Exception failure)
        {
            OnFailure(target, failure, hasReachedPeer: false);
        }
    }

    /// <summary>Shares a running or recent lookup between the attempts.</summary>
    /// <remarks>Each lookup needs a thread. And if the name server is slower than the attempts, a later one can use its answer.</remarks>
    private Task<IPAddress[]> ResolveAsync(DnsEndPoint name)
    {
        ForgetLookups(expiredAt: clock.Elapsed);
        if (lookups.TryGetValue(name, out var lookup)) return lookup.Result;

        var result = options.Platform.Resolve(name);
        lookups[name] = (result, clock.Elapsed + options.MaxReconnectDelay);
        return result;
    }

    private void ForgetLookups(TimeSpan expiredAt)
    {
        foreach (var (name, (result, expiry)) in lookups)
            if (result.Exception is not null || (result.IsCompleted && expiredAt >= expiry)) lookups.Remove(name);
    }

    /// <summary>Starts the handshake of an attempt whose socket has connected, and returns the first complete connection.</summary>
    private async Task<OutboundConnection?> AdvanceAttemptsAsync(CancellationToken cancellationToken)
    {
        attempts.RemoveAll(attempt => attempt.IsAbandoned && attempt.CleanUp.IsCompleted);
        while (attempts.Find(attempt => !attempt.IsAbandoned && attempt.Step.IsCompleted) is { } attempt)
        {
            if (await attempt.GetFailureAsync().ConfigureAwait(false) is { } failure)
            {
                attempts.Remove(attempt);
                attempt.Connection.Dispose();
                if (!cancellationToken.IsCancellationRequested)
                    OnFailure(attempt.Connection.Address, failure, attempt.Connection.IsPeerAuthenticated);
            }
            else if (attempt.IsOpen)
            {
                attempts.Remove(attempt);
                hasConnectedBefore = true;
                Addresses.OnConnected(attempt.Connection.Address);
                return attempt.Connection;
            }
            else
            {
                attempt.IsOpen = true;
                Abandon(other => !other.IsOpen && other.Connection.Address.Equals(attempt.Connection.Address));
                attempt.Run(attempt.Connection.HandshakeAsync(isTentative: hasConnectedBefore, cancellationToken), WakeUp);

                // Unlike a lost request to connect, a handshake costs the peer a thread and processor time. A peer that is slower than
                // these attempts would only ever get to those that have already timed out.
                if (++handshakes > options.UnresponsivePeerTimeout / options.KeepAliveInterval) BackOff();
            }
        }

        return null;
    }

    private void Abandon(Func<Attempt, bool> isSelected)
    {
        foreach (var attempt in attempts)
            if (!attempt.IsAbandoned && isSelected(attempt)) attempt.Abandon();
    }

    private void BackOff() => nextAttempt = clock.Elapsed + ReconnectDelay.Calculate(
        ++failures, options.MinReconnectDelay, options.MaxReconnectDelay, Random.Shared.NextDouble());

    /// <summary>Whether an accepted connection ended. A dying process closes its sockets one by one, and may still be listening.</summary>
    private static bool IsReset(Exception failure) =>
        failure is IOException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.NotConnected };

    /// <summary>Counts a failed attempt, and reports it if its cause is new.</summary>
    private void OnFailure(EndPoint target, Exception failure, bool hasReachedPeer)
    {
        // The network may recover at any moment. A relay shows such a failure by closing the connection to a peer that worked before.
        // Other failures persist, and each attempt costs the peer a log message, or the name server a query.
        var isNetworkFailure = failure is OperationCanceledException
            or SocketException { SocketErrorCode: not (SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData) }
            || (failure is IOException && hasConnectedBefore && !hasReachedPeer);
        if (failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused } && target.Equals(Addresses.Current))
            OnRefused?.Invoke();
        else if (immediateRetries > 0 && !hasReachedPeer && IsReset(failure))
            (nextAttempt, immediateRetries) = (TimeSpan.Zero, immediateRetries - 1);
        else if (!isNetworkFailure) BackOff();

        monitor.CountFailedAttempt();
        if (failure is ConnectionRejectedException { Reason: ConnectionRejectionReason.WrongCluster }) monitor.ForeignPeers.OnNext(peer);
        var (reason, detail) = failure switch
        {
            ConnectionRejectedException rejected => (Some(rejected.Reason), rejected.Message),
            InvalidFrameException invalid => (Some(invalid.Reason), invalid.Message),
            OperationCanceledException => (None, $"No connection within {options.HandshakeTimeout}"),
            IOException when failure is EndOfStreamException || hasReachedPeer => (None,
                $"The peer closed the connection during the handshake: {tls?.LikelyDisconnectReason ?? "it may require TLS"}"),
            _ => (Option<ConnectionRejectionReason>.None, failure.Message),
        };
        if (reportedFailures.Contains((target, detail))) return;

        if (reportedFailures.Count == MaxRememberedFailures) reportedFailures.RemoveAt(0);
        reportedFailures.Add((target, detail));
        monitor.Report(new TransportEvent.ConnectFailed(peer, target, reason, detail));
    }

    /// <summary>One attempt. It has two steps: opening the socket, and the handshake.</summary>
    private sealed class Attempt(OutboundConnection connection)
    {
        public OutboundConnection Connection => connection;

        public Task Step { get; private set; } = Task.CompletedTask;

        /// <summary>Completes after the step, when nothing of this attempt runs any more. Never fails.</summary>
        public Task CleanUp { get; private set; } = Task.CompletedTask;

        public bool IsOpen { get; set; }

        public bool IsAbandoned { get; private set; }

        public void Run(Task step, Action onCompleted) => (Step, CleanUp) = (step, RunAfterAsync(step, onCompleted));

        public async Task<Exception?> GetFailureAsync()
        {
            await CleanUp.ConfigureAwait(false);
            return Step.IsCanceled ? new OperationCanceledException() : Step.Exception?.InnerException;
        }

        /// <summary>Closes the connection. A running handshake finishes first, or the peer would log it as rejected.</summary>
        public void Abandon()
        {
            if (!IsOpen) connection.Dispose();
            (IsAbandoned, CleanUp) = (true, RunAfterAsync(CleanUp, connection.Dispose));
        }

        private static async Task RunAfterAsync(Task task, Action action)
        {
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            action();
        }
    }
}

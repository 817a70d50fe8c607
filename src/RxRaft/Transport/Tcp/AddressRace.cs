using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Opens one connection to a host, past every step that is slow or dead: Happy Eyeballs, RFC 8305.</summary>
/// <remarks>
/// The IPv6 and the IPv4 addresses are looked up separately, and tried in turns. The next address starts when the previous one has failed,
/// or has stayed in one step for <see cref="TransportPlatform.AttemptDelay"/>. The earlier ones continue, because the host may only be far
/// away. Unlike in the RFC, an address wins only after the whole handshake: a relay may accept connections for a host that is gone.
/// Use it once, on the thread of the dialer.
/// </remarks>
/// <param name="handshake">Turns a connected socket into the result, which then owns it.</param>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and its token is used after the end.")]
internal sealed class AddressRace<T>(Dialer dialer, EndPoint address, Func<OutboundSocket, CancellationToken, Task<T>> handshake)
    where T : class, IDisposable
{
    /// <summary>The longest wait for the lookup of the preferred family, after the other one has answered (§3).</summary>
    private static readonly TimeSpan ResolutionDelay = TimeSpan.FromMilliseconds(50);

    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly AddressFamily preferredFamily = dialer.LastWorking?.AddressFamily ?? AddressFamily.InterNetworkV6;
    private readonly List<IPEndPoint> untried = [];
    private readonly List<Task> steps = [];
    private readonly List<ConnectFailure> failures = [];
    private readonly CancellationTokenSource decided = new();
    private TaskCompletionSource? change;
    private IPEndPoint? latest;
    private TimeSpan nextStart;
    private bool awaitsPreferredFamily;
    private T? winner;

    /// <summary>Called at once for each address that fails, and for a name without addresses.</summary>
    public Action<ConnectFailure>? OnFailure { get; init; }

    private SocketThread Thread => dialer.Thread;

    /// <inheritdoc cref="Dialer.ConnectAsync"/>
    public async Task<T> RunAsync(CancellationToken cancellationToken)
    {
        using var link = cancellationToken.Register(() => Thread.Post(Abandon));
        try
        {
            if (address is DnsEndPoint name) StartLookups(name);
            else untried.Add((IPEndPoint)address);

            while (winner is null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                decided.Token.ThrowIfCancellationRequested();
                if (untried.Count > 0 && clock.Elapsed >= nextStart) steps.Add(TryAddressAsync(TakeNext(), cancellationToken));
                else if (untried.Count == 0 && steps.TrueForAll(step => step.IsCompleted)) throw CreateException();
                else await WaitForChangeAsync().ConfigureAwait(false);
            }

            return winner;
        }
        finally
        {
            EndRace();
        }
    }

    /// <summary>Ends the race, and closes its connection if it has one.</summary>
    public void Abandon()
    {
        EndRace();
        winner?.Dispose();
        winner = null;
    }

    /// <summary>Completes when nothing of a race that has ended runs any more. Never fails.</summary>
    public Task WaitForStepsAsync() => Task.WhenAll(steps);

    /// <summary>Running handshakes finish and are then closed. Otherwise the other side would log them as rejected.</summary>
    private void EndRace()
    {
        decided.Cancel();
        ReportChange();
    }

    private void ReportChange() => Thread.Post(() => change?.TrySetResult());

    private async Task WaitForChangeAsync()
    {
        change = new();
        using (untried.Count > 0 ? Thread.Schedule(nextStart - clock.Elapsed, ReportChange) : null) await change.Task.ConfigureAwait(false);
    }

    private void StartLookups(DnsEndPoint name)
    {
        AddressFamily[] families = name.AddressFamily != AddressFamily.Unspecified ? [name.AddressFamily]
            : dialer.Platform.SupportsIPv6 ? [AddressFamily.InterNetworkV6, AddressFamily.InterNetwork]
            : [AddressFamily.InterNetwork];
        awaitsPreferredFamily = families.Contains(preferredFamily);
        foreach (var family in families) steps.Add(LookUpAsync(new(name.Host, name.Port, family)));
    }

    private async Task LookUpAsync(DnsEndPoint name)
    {
        using var timeout = Thread.StartTimeout(dialer.Timeout, decided.Token);
        try
        {
            var hosts = await dialer.ResolveAsync(name).WaitAsync(timeout.Token).ContinueOn(Thread);
            var found = hosts.Where(host => host.AddressFamily == name.AddressFamily).Distinct().ToList();
            if (found.Count == 0) failures.Add(new(ConnectStep.Lookup, name, new SocketException((int)SocketError.NoData)));
            untried.AddRange(found.Select(host => new IPEndPoint(host, name.Port)));
        }
        catch (Exception cause)
        {
            failures.Add(CreateFailure(ConnectStep.Lookup, name, cause));
        }

        if (name.AddressFamily == preferredFamily) awaitsPreferredFamily = false;
        if (latest is null) nextStart = awaitsPreferredFamily ? clock.Elapsed + ResolutionDelay : TimeSpan.Zero;
        ReportChange();
    }

    /// <summary>The address that worked last comes first, and then the families take turns (§4).</summary>
    private IPEndPoint TakeNext()
    {
        latest = untried.Find(target => target.Equals(dialer.LastWorking))
            ?? untried.Find(IsOfNextFamily)
            ?? untried[0];
        untried.Remove(latest);
        return latest;

        bool IsOfNextFamily(IPEndPoint target) =>
            latest is null ? target.AddressFamily == preferredFamily : target.AddressFamily != latest.AddressFamily;
    }

    private async Task TryAddressAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        using var timeout = Thread.StartTimeout(dialer.Timeout, cancellationToken);
        OutboundSocket? socket = null;
        try
        {
            socket = new(target, dialer.Platform, Thread) { OnStep = () => DelayNext(dialer.Platform.AttemptDelay) };
            using (var needed = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, decided.Token))
                await socket.ConnectAsync(needed.Token).ConfigureAwait(false);
            decided.Token.ThrowIfCancellationRequested();

            var connection = await handshake(socket, timeout.Token).ContinueOn(Thread);
            if (winner is null && !decided.IsCancellationRequested) (winner, dialer.LastWorking) = (connection, target);
            else connection.Dispose();
        }
        catch (Exception cause)
        {
            socket?.Dispose();
            failures.Add(CreateFailure(socket?.Step ?? ConnectStep.Tcp, target, cause));
            if (!decided.IsCancellationRequested && !cancellationToken.IsCancellationRequested) OnFailure?.Invoke(failures[^1]);
            DelayNext(TimeSpan.Zero);
        }

        ReportChange();

        void DelayNext(TimeSpan delay)
        {
            if (target.Equals(latest)) nextStart = clock.Elapsed + delay;
        }
    }

    private ConnectFailure CreateFailure(ConnectStep step, EndPoint target, Exception cause) => new(
        step, target,
        cause is OperationCanceledException
            ? new TimeoutException(TextFormat.Invariant($"No answer within {dialer.Timeout.TotalSeconds:0.###} s"))
            : cause);

    private ConnectFailedException CreateException()
    {
        // Most names have addresses of only one family.
        if (latest is not null)
            return new(address, failures.Where(failure => failure is not { Step: ConnectStep.Lookup, Cause: SocketException }));

        dialer.ForgetAnswers();
        OnFailure?.Invoke(failures[0]);
        return new(address, failures);
    }
}

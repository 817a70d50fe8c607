using System.IO;
using System.Net;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Makes one attempt to connect, for probes and the tool.</summary>
internal static class SingleDial
{
    /// <summary>Returns the first connection whose handshake succeeds. Its loop has ended by then. For any thread.</summary>
    /// <param name="network">The sockets to use.</param>
    /// <param name="address">An IP address or a name, with the port.</param>
    /// <param name="timeout">See <see cref="DialOptions.Timeout"/>.</param>
    /// <param name="shakeHands">Begins the handshake on a connected socket.</param>
    /// <param name="cancellationToken">Ends all steps.</param>
    /// <exception cref="ConnectFailedException">No address has led to a connection.</exception>
    public static async Task<T> ConnectOnceAsync<T>(
        this INetwork network, EndPoint address, TimeSpan timeout, Action<DialedSocket<T>> shakeHands, CancellationToken cancellationToken)
        where T : class, IDisposable
    {
        var result = new TaskCompletionSource<T>();
        var loop = network.StartLoop("raft dialer", failure => result.TrySetException(failure));
        var dialer = new Dialer<T>(network, loop, new(timeout, new(timeout, timeout)), Seq1(address.ToHostAddress()))
        {
            ShakeHands = shakeHands,
            OnConnected = result.SetResult,
            OnFailed = failure => result.SetException(new ConnectFailedException(failure.Attempt)),
        };
        _ = result.Task.ContinueWith(End, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        using var cancellation = cancellationToken.Register(() => loop.Schedule(() => result.SetCanceled(cancellationToken)));
        loop.Schedule(() => dialer.Step(new DialInput.Start()));
        await loop.Completion.ContinueInline();
        return await result.Task.ContinueInline();

        void End(Task decided)
        {
            dialer.Dispose();
            loop.Dispose();
        }
    }
}

/// <summary>No address of a host has led to a connection. The message names each address, and the step that has failed there.</summary>
internal sealed class ConnectFailedException(FailedAttempt attempt) : IOException(attempt.Message)
{
    /// <inheritdoc cref="FailedAttempt.Failures"/>
    public Seq<ConnectFailure> Failures => attempt.Failures;
}

using System.IO;
using System.Net.Sockets;
using System.Reactive.Disposables;

namespace RxRaft.Transport;

/// <summary>A socket of a <see cref="Dialer{T}"/>, through which its handshake reports. Use it on the loop.</summary>
/// <remarks>Reports are ignored after the dialer has closed the socket.</remarks>
internal sealed class DialedSocket<T>(SocketId id, IEventLoop loop, Action<DialInput> report) : IDisposable where T : class, IDisposable
{
    private readonly CompositeDisposable resources = [];
    private ConnectStep step = ConnectStep.Tcp;

    public IEventLoop Loop => loop;

    /// <summary>The socket, possibly with TLS. Each one that is set is closed if the attempt does not win.</summary>
    public ISocket Socket
    {
        get => field!;
        set => resources.Add(field = value);
    }

    /// <inheritdoc cref="DialEffect.ShakeHands"/>
    public bool IsTentative { get; set; }

    /// <summary>Null until the handshake has succeeded.</summary>
    public T? Result { get; private set; }

    public void BeginStep(ConnectStep next) => report(new DialInput.StepBegan(id, step = next));

    /// <param name="result">It owns the socket.</param>
    public void Succeed(T result)
    {
        resources.Add(Result = result);
        report(new DialInput.Succeeded(id));
    }

    public void Fail(Exception cause) => Fail(cause, Classify(cause));

    public void Fail(Exception cause, ConnectError error)
    {
        var reason = (cause as ConnectionRejectedException)?.Reason ?? (cause as InvalidFrameException)?.Reason;
        report(new DialInput.Failed(id, new(step, id.Target, error, cause.Message) { RejectionReason = Optional((int?)reason) }));
    }

    /// <summary>Runs a step. An exception is its failure.</summary>
    public void Try(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    public void Dispose() => resources.Dispose();

    private static ConnectError Classify(Exception cause) => cause switch
    {
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } => ConnectError.Refused,
        SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.NotConnected } => ConnectError.Closed,
        SocketException { SocketErrorCode: SocketError.ConnectionAborted } => ConnectError.Closed,      // a reset, on Windows
        SocketException => ConnectError.Unreachable,
        IOException => ConnectError.Closed,
        _ => ConnectError.Rejected,
    };
}

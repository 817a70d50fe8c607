using System.IO;
using System.Reactive.Disposables;

namespace RxRaft.Transport;

/// <summary>The steps of an accepted connection until it is that of a peer or a client. Use it on the transport's loop.</summary>
/// <param name="context">The transport.</param>
/// <param name="socket">The connection, below TLS.</param>
/// <param name="peers">Takes it over if it is that of a node.</param>
/// <param name="clients">Takes it over otherwise.</param>
/// <param name="onEnded">Called once, when it was taken over, or is closed and none of its steps runs any more.</param>
internal sealed class InboundHandshake(
    TransportContext context, ISocket socket, InboundPeers peers, ClientAdmission clients, Action onEnded)
{
    private Stage stage;
    private Exception? abortReason;
    private IDisposable closeWatch = Disposable.Empty;
    private Option<NodeId> claimedPeer;

    private enum Stage { Waiting, Tls, Hello, FirstPing, Ended }

    private TcpTransportOptions Options => context.Options;

    public void WaitForBytes(Action onArrived) => socket.WhenReadable(context.Loop, () =>
    {
        if (socket.HasUnreadBytes) onArrived();
        else Fail(new ConnectionClosedException("It was one of several simultaneous attempts of a peer, or a check of the port"));
    });

    public void Begin()
    {
        socket.SetUnresponsiveTimeout(Options.UnresponsivePeerTimeout);
        if (context.Tls is { } tls) Authenticate(tls);
        else ReadHello(socket);
    }

    /// <summary>Closes the socket. A step that is under way fails because of that.</summary>
    public void Abort(Exception reason)
    {
        abortReason ??= reason;
        socket.Dispose();
        if (stage == Stage.Waiting) Fail(reason);
    }

    private void Authenticate(ITls tls)
    {
        try
        {
            stage = Stage.Tls;
            tls.Accept(socket, context.Loop, ReadHello, Fail);
        }
        catch (Exception failure)
        {
            context.Monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
            Fail(new ConnectionClosedException(failure.Message));
        }
    }

    private void ReadHello(ISocket authenticated)
    {
        stage = Stage.Hello;
        var connection = new Connection(authenticated, context.Loop);
        closeWatch = connection.WhenClosed(Fail);
        connection.ReadFirstFrame(frame =>
        {
            var hello = Handshake.ParseHello(frame);
            if (abortReason is not null) connection.Close(abortReason);
            else if (hello.IsClient) AnswerClient(connection, hello);
            else AnswerNode(connection, hello);
        });
    }

    private void AnswerClient(Connection connection, Proto.Hello hello)
    {
        if (clients.Evaluate(hello, connection.Socket.Certificate) is HandshakeResult.Rejected rejected) connection.Reject(rejected);
        else HandOver(connection, () => clients.Admit(connection, hello));
    }

    private void AnswerNode(Connection connection, Proto.Hello hello)
    {
        claimedPeer = new NodeId(hello.From);
        if (peers.Evaluate(hello, connection.Socket.Certificate) is HandshakeResult.Rejected rejected)
        {
            connection.Reject(rejected);
            return;
        }

        connection.WriteControl(Handshake.EncodeWithPreface(Proto.Kind.Welcome, peers.CreateWelcome(hello)));
        if (hello.IsTentative) AdmitAfterFirstPing(connection, hello);
        else HandOver(connection, () => peers.Admit(connection, hello));
    }

    /// <summary>Leaves the peer's previous connection open until the peer has decided to use this one.</summary>
    private void AdmitAfterFirstPing(Connection connection, Proto.Hello hello)
    {
        stage = Stage.FirstPing;
        connection.StartReading(context.Loop, () =>
        {
            if (!connection.Frames.TryTake(Handshake.MaxFrameBytes, out var frame)) connection.ReadMore();
            else if (frame.Header.Kind == Proto.Kind.Ping) HandOver(connection, () => peers.Admit(connection, hello));
            else throw new InvalidFrameException("A tentative connection must begin with a Ping");
        });
    }

    private void HandOver(Connection connection, Action admit)
    {
        try
        {
            admit();
        }
        catch (Exception failure) when (failure is not ConnectionRejectedException)
        {
            // There is no free thread to read it.
            context.Monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
            connection.Dispose();
        }

        End();
    }

    private void Fail(Exception failure)
    {
        if (stage == Stage.Ended) return;

        context.Monitor.ReportIfRejected(socket.RemoteEndPoint, claimedPeer, abortReason ?? Explain(failure));
        socket.Dispose();
        End();
    }

    /// <summary>Turns an end of the connection into a rejection, if the other side is to blame for it.</summary>
    private Exception Explain(Exception failure) => failure switch
    {
        ConnectionClosedException or ConnectionRejectedException or InvalidFrameException => failure,
        IOException when stage == Stage.FirstPing => new ConnectionClosedException("The peer uses another connection"),
        IOException when context.Tls is { } tls => new ConnectionRejectedException(
            ConnectionRejectionReason.TlsFailed, $"The peer closed the connection during the handshake: {tls.LikelyDisconnectReason}"),
        _ => new ConnectionRejectedException(
            ConnectionRejectionReason.NotRaft, $"The connection ended during the handshake: {failure.Message}"),
    };

    private void End()
    {
        stage = Stage.Ended;
        closeWatch.Dispose();
        onEnded();
    }
}

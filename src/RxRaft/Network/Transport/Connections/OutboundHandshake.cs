using System.IO;

namespace RxRaft.Transport;

/// <summary>A connection that the other side has welcomed. No read is under way.</summary>
/// <param name="Connection">The connection.</param>
/// <param name="Welcome">The answer of the other side.</param>
/// <param name="RoundTrip">The time from the Hello to that answer.</param>
internal sealed record WelcomedConnection(Connection Connection, Proto.Welcome Welcome, TimeSpan RoundTrip) : IDisposable
{
    public void Dispose() => Connection.Dispose();
}

/// <summary>The steps with which a node or a client opens a connection: TLS, the Hello, and the Welcome.</summary>
internal static class OutboundHandshake
{
    public static void Begin(DialedSocket<WelcomedConnection> dialed, Proto.Hello hello, ITls? tls)
    {
        if (tls is null)
        {
            SendHello(dialed, hello, tls);
            return;
        }

        dialed.BeginStep(ConnectStep.Tls);
        tls.Connect(dialed.Socket, hello.IsClient ? null : new(hello.To), dialed.Loop, OnSecured, dialed.Fail);

        void OnSecured(ISocket secured) => dialed.Try(() =>
        {
            dialed.Socket = secured;
            if (!hello.IsClient) RequireCertificateOf(new(hello.To), secured);
            SendHello(dialed, hello, tls);
        });
    }

    private static void SendHello(DialedSocket<WelcomedConnection> dialed, Proto.Hello hello, ITls? tls)
    {
        dialed.BeginStep(ConnectStep.Hello);
        var sentAt = dialed.Loop.Time;
        var connection = new Connection(dialed.Socket, dialed.Loop);
        var failures = connection.WhenClosed(reason => Fail(dialed, reason, tls));
        connection.WriteControl(Handshake.EncodeWithPreface(Proto.Kind.Hello, hello));
        connection.ReadFirstFrame(reply =>
        {
            var welcome = Handshake.ProcessReply(reply.Header, reply.Message);
            if (hello.IsClient) RequireCertificateOf(new(welcome.Node), dialed.Socket);
            failures.Dispose();

            // The link to a peer first tries to replace such a connection.
            if (hello.IsClient) connection.CloseWhenUntrusted();
            dialed.Succeed(new(connection, welcome, dialed.Loop.Time - sentAt));
        });
    }

    private static void Fail(DialedSocket<WelcomedConnection> dialed, Exception reason, ITls? tls)
    {
        // The other side checks this side's certificate only now.
        if (reason is IOException && tls is not null)
            dialed.Fail(new IOException($"The peer closed the connection: {tls.LikelyDisconnectReason}"), ConnectError.Rejected);
        else if (reason is EndOfStreamException) dialed.Fail(new IOException("The peer closed the connection: it may require TLS"));
        else dialed.Fail(reason);
    }

    private static void RequireCertificateOf(NodeId node, ISocket socket)
    {
        if (socket.Certificate?.FindNodeProblem(node) is { } problem)
            throw new ConnectionRejectedException(ConnectionRejectionReason.WrongCertificate, problem);
    }
}

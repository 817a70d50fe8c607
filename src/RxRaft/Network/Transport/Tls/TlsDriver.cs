using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Security.Cryptography;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Runs the handshakes of real TLS, and checks the certificates of their connections again.</summary>
internal sealed class TlsDriver : ITls
{
    private readonly TlsSetup setup;
    private readonly SocketNetwork network;
    private readonly TlsAuthenticator authenticator;
    private readonly CertificateMonitor certificates;
    private readonly EventLoop checks;                  // its own thread, because reading a file may block
    private readonly List<TlsSocket> sockets = [];      // only that thread uses it

    public TlsDriver(TlsOptions options, TlsSetup setup, SocketNetwork network)
    {
        (this.setup, this.network) = (setup, network);
        authenticator = new(options, setup.Cluster, network.Clock);
        certificates = new(network.Clock, authenticator, setup.FindProblems, setup.Report) { SetAlarm = setup.SetAlarm };
        checks = new EventLoop($"raft {setup.Owner} certificates").Repeat(network.CertificateCheckInterval, Check);
    }

    public string LikelyDisconnectReason => authenticator.LikelyDisconnectReason;

    public TlsCredentials Credentials => authenticator.Credentials;

    public DateTimeOffset Expiry => authenticator.Credentials.OwnChain.FirstToExpire.NotAfter.ToUniversalTime();

    public void Connect(ISocket socket, NodeId? node, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed) =>
        ShakeHands(socket, stream => authenticator.AuthenticateAsClientAsync(stream, node), loop, onSecured, onFailed);

    public void Accept(ISocket socket, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed) =>
        ShakeHands(socket, authenticator.AuthenticateAsServerAsync, loop, onSecured, onFailed);

    public void Renew(TlsOptions next) => certificates.Renew(next);

    public void Dispose() => checks.Dispose();

    /// <remarks>Each has a thread, because the check of a certificate blocks: for seconds if it has to fetch a revocation list.</remarks>
    private void ShakeHands(
        ISocket socket, Func<TlsStream, Task> authenticate, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed)
    {
        var records = new RecordStream(socket);
        var stream = new TlsStream(records, authenticator.Credentials);
        IEventLoop? own = null;
        own = network.StartLoop("raft TLS handshake", Fail);
        own.Schedule(() => Continue(authenticate(stream)));

        void Continue(Task handshake)
        {
            records.Feed();
            if (handshake.Exception?.InnerException is { } failure) Fail(failure);
            else if (!records.TryFlush()) socket.WhenWritable(own, () => Continue(handshake));
            else if (!handshake.IsCompleted) socket.WhenReadable(own, () => Continue(handshake));
            else Succeed(new(socket, records, stream, setup.Cluster));
        }

        void Succeed(TlsSocket secured)
        {
            own.Dispose();
            checks.Schedule(() => sockets.Add(secured));
            loop.Schedule(() => onSecured(secured));
        }

        void Fail(Exception failure)
        {
            own!.Dispose();
            stream.Dispose();
            loop.Schedule(() => onFailed(failure));
        }
    }

    private void Check()
    {
        try
        {
            sockets.RemoveAll(socket => socket.IsClosed);
            certificates.Check();
            foreach (var socket in sockets) socket.CheckTrust(authenticator.Credentials, network.Clock.GetUtcNow());
        }
        catch (CryptographicException failure)
        {
            setup.Report(new TransportEvent.OperationFailed("check the certificates", failure.Message));
        }
    }
}

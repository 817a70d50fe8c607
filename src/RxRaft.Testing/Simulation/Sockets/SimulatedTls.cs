using System.IO;
using System.Net;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using RxRaft.Links;

namespace RxRaft.Testing;

/// <summary>The TLS of one simulated process: a round trip that takes time, names both sides, and may fail. Nothing is encrypted.</summary>
/// <param name="owner">The node that its certificate names; 0 for a client.</param>
internal sealed class SimulatedTls(NodeId owner) : ITls
{
    /// <summary>An owner that stands for a trusted certificate without a name of the cluster.</summary>
    public const int Nameless = int.MaxValue;

    private const byte HandshakeRecordType = 22;        // RFC 8446, 5.1
    private const string Untrusted = "The simulated certificate is not trusted";

    private readonly BehaviorSubject<Credentials> credentials = new(new(_ => true));

    /// <summary>The time that this side needs to check a certificate.</summary>
    public TimeSpan CheckTime { get; set; } = TimeSpan.FromMilliseconds(5);

    public bool IsDisposed { get; private set; }

    public string LikelyDisconnectReason => "it may not trust this side's simulated certificate";

    public DateTimeOffset Expiry => DateTimeOffset.MaxValue;

    /// <summary>Replaces the certificates, and with them the owners that this side trusts.</summary>
    public void Renew(Func<NodeId, bool> isTrusted) => credentials.OnNext(new(isTrusted));

    public void Renew(TlsOptions next) => Renew(credentials.Value.IsTrusted);

    public void Connect(ISocket socket, NodeId? node, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed)
    {
        var exchange = new Exchange(this, socket, loop, onSecured, onFailed);
        exchange.Send(CreateRecord(), () => exchange.Receive(exchange.Check));
    }

    /// <remarks>As in TLS 1.3, the other side has finished before this one checks its certificate.</remarks>
    public void Accept(ISocket socket, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed)
    {
        var exchange = new Exchange(this, socket, loop, onSecured, onFailed);
        exchange.Receive(() => exchange.Send(CreateRecord(), exchange.Check));
    }

    public void Dispose() => IsDisposed = true;

    private byte[] CreateRecord() => [HandshakeRecordType, .. BitConverter.GetBytes(owner.Value)];

    private sealed class Credentials(Func<NodeId, bool> isTrusted)
    {
        public Func<NodeId, bool> IsTrusted => isTrusted;
    }

    private sealed class Exchange(SimulatedTls tls, ISocket socket, IEventLoop loop, Action<ISocket> onSecured, Action<Exception> onFailed)
    {
        private readonly Credentials used = tls.credentials.Value;
        private readonly byte[] record = new byte[1 + sizeof(ulong)];
        private int receivedCount;

        private NodeId Remote => new(BitConverter.ToUInt64(record, 1));

        public void Send(ReadOnlyMemory<byte> bytes, Action next) => socket.WhenWritable(loop, () => Try(() =>
        {
            var rest = bytes[socket.Write(bytes.Span)..];
            if (rest.IsEmpty) next();
            else Send(rest, next);
        }));

        public void Receive(Action next) => socket.WhenReadable(loop, () => Try(() =>
        {
            receivedCount += socket.Read(record.AsSpan(receivedCount));
            if (receivedCount == record.Length) next();
            else Receive(next);
        }));

        public void Check() => loop.Schedule(tls.CheckTime, () =>
        {
            if (record[0] == HandshakeRecordType && used.IsTrusted(Remote))
                onSecured(new SecuredSocket(socket, Remote, tls.credentials.Select(Assess).DistinctUntilChanged()));
            else onFailed(new ConnectionRejectedException(ConnectionRejectionReason.TlsFailed, Untrusted));
        });

        private Trust Assess(Credentials current) =>
            !current.IsTrusted(Remote) ? new Trust.Lost(Untrusted) : current == used ? new Trust.Current() : new Trust.Outdated();

        private void Try(Action step)
        {
            try
            {
                step();
            }
            catch (IOException failure)
            {
                onFailed(failure);
            }
        }
    }

    private sealed class SecuredSocket(ISocket socket, NodeId remote, IObservable<Trust> trust) : ISocket, IRemoteCertificate
    {
        public IPEndPoint RemoteEndPoint => socket.RemoteEndPoint;

        public long BytesReceived => socket.BytesReceived;

        public long BytesSent => socket.BytesSent;

        public bool HasUnreadBytes => socket.HasUnreadBytes;

        public IRemoteCertificate Certificate => this;

        public IObservable<Trust> Trust => trust;

        public string? FindNodeProblem(NodeId node) => node == remote ? null : $"The certificate names {remote}; expected {node}";

        public string? FindClientProblem() => remote.Value == Nameless ? "The certificate names no client" : null;

        public CertificateOwner? FindOwner() => null;

        public int Read(Span<byte> buffer) => socket.Read(buffer);

        public int Write(ReadOnlySpan<byte> bytes) => socket.Write(bytes);

        public void WhenReadable(IEventLoop loop, Action action) => socket.WhenReadable(loop, action);

        public void WhenWritable(IEventLoop loop, Action action) => socket.WhenWritable(loop, action);

        public void EndWriting() => socket.EndWriting();

        public void SetUnresponsiveTimeout(TimeSpan timeout) => socket.SetUnresponsiveTimeout(timeout);

        public void Dispose() => socket.Dispose();
    }
}

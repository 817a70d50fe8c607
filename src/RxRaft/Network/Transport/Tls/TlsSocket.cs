using System.IO;
using System.Net;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A socket after its TLS handshake.</summary>
/// <param name="socket">The connection below TLS.</param>
/// <param name="records">Its bytes.</param>
/// <param name="stream">Reads and writes them.</param>
/// <param name="cluster">The cluster that the other side's certificate must name.</param>
internal sealed class TlsSocket(ISocket socket, RecordStream records, TlsStream stream, ClusterName cluster) : ISocket, IRemoteCertificate
{
    private const int MaxRecordBytes = 16 << 10;        // RFC 8446, 5.1

    private readonly Lock gate = new();
    private readonly BehaviorSubject<Trust> trust = new(new Trust.Current());
    private readonly byte[] plainText = new byte[MaxRecordBytes];
    private Task<int>? decryption;      // into plainText; null while that is in use
    private Memory<byte> unread;
    private int encryptedCount;         // the first bytes of the next Write, whose record the socket has not taken yet

    public IPEndPoint RemoteEndPoint => socket.RemoteEndPoint;

    public long BytesReceived => socket.BytesReceived;

    public long BytesSent => socket.BytesSent;

    public bool HasUnreadBytes => socket.HasUnreadBytes;

    public IRemoteCertificate Certificate => this;

    public IObservable<Trust> Trust => trust.DistinctUntilChanged();

    public bool IsClosed { get; private set; }

    public int Read(Span<byte> buffer)
    {
        lock (gate)
        {
            ThrowIfClosed();
            var (count, mayHaveMore) = (0, true);
            while (count < buffer.Length)
            {
                if (!unread.IsEmpty) count += CopyUnread(buffer[count..]);
                else if (decryption is null) decryption = stream.ReadAsync(plainText).AsTask();
                else if (decryption is { IsCompletedSuccessfully: true, Result: > 0 and var length })
                    (unread, decryption) = (plainText.AsMemory(0, length), null);
                else if (decryption.IsCompleted) return count > 0 ? count : throw GetEnd(decryption);
                else if (mayHaveMore) mayHaveMore = records.Feed();
                else break;
            }

            return count;
        }
    }

    /// <remarks>Bytes count as taken only when their whole record has left. So nothing waits here that the caller does not know.</remarks>
    public int Write(ReadOnlySpan<byte> bytes)
    {
        lock (gate)
        {
            ThrowIfClosed();
            var count = 0;
            while (records.TryFlush())
            {
                count += encryptedCount;
                encryptedCount = Math.Min(bytes.Length - count, 4 * MaxRecordBytes);
                if (encryptedCount == 0) break;

                stream.Write(bytes.Slice(count, encryptedCount));
            }

            return count;
        }
    }

    public void WhenReadable(IEventLoop loop, Action action)
    {
        // Without an open read, SslStream may hold records of which the socket knows nothing.
        if (decryption is { IsCompleted: false }) socket.WhenReadable(loop, action);
        else loop.Schedule(action);
    }

    public void WhenWritable(IEventLoop loop, Action action) => socket.WhenWritable(loop, action);

    public void EndWriting() => socket.EndWriting();

    public void SetUnresponsiveTimeout(TimeSpan timeout) => socket.SetUnresponsiveTimeout(timeout);

    public string? FindNodeProblem(NodeId node) => NodeCertificate.FindNodeProblem(stream.Peer.Chain!.Certificates[0], cluster, node);

    public string? FindClientProblem() => NodeCertificate.FindClientProblem(stream.Peer.Chain!.Certificates[0], cluster);

    public CertificateOwner? FindOwner() => NodeCertificate.FindOwner(stream.Peer.Chain!.Certificates[0], cluster);

    /// <summary>Checks the other side again. Call it from one thread.</summary>
    public void CheckTrust(TlsCredentials current, DateTimeOffset now) => trust.OnNext(
        stream.Peer.CheckAgain(current, now).Case is string problem ? new Trust.Lost(problem)
        : stream.Credentials != current ? new Trust.Outdated()
        : new Trust.Current());

    public void Dispose()
    {
        socket.Dispose();
        lock (gate)
        {
            IsClosed = true;
            _ = decryption?.Exception;      // or it would count as unobserved
            stream.Dispose();
        }
    }

    private static IOException GetEnd(Task<int> read) => read.Exception?.InnerException switch
    {
        null => new EndOfStreamException("The peer closed the connection"),
        IOException failure => failure,
        var failure => new IOException(failure.Message, failure),
    };

    private int CopyUnread(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, unread.Length);
        unread.Span[..count].CopyTo(buffer);
        unread = unread[count..];
        return count;
    }

    private void ThrowIfClosed()
    {
        if (IsClosed) throw new IOException("The socket was closed");
    }
}

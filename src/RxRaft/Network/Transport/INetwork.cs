using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>All that the network code of one process needs from the world: real sockets and threads, or a simulation.</summary>
/// <remarks>
/// It decides nothing, and is thread-safe. No method blocks. A callback runs on the given loop, never within the call, and not at all
/// after that loop was disposed of.
/// </remarks>
internal interface INetwork
{
    bool SupportsIPv6 { get; }

    /// <summary>The number of loops that can run at the same time.</summary>
    int ProcessorCount { get; }

    /// <summary>Runs code of the application, which may block: queries, filters and observers. It needs no thread pool.</summary>
    ObserverScheduler Workers { get; }

    /// <summary>The options of a task that a loop completes and a caller awaits.</summary>
    TaskCreationOptions CallerTaskOptions { get; }

    /// <summary>Runs the code of a caller where it would continue after such a task.</summary>
    void RunContinuation(IThreadPoolWorkItem continuation);

    /// <summary>Returns a new generator, for jitter.</summary>
    Randomness CreateRandomness();

    /// <summary>Returns 16 bytes that nobody can guess.</summary>
    byte[] CreateSecret();

    /// <inheritdoc cref="ProcessHeadroom.FindShortage"/>
    string? FindShortage(Headroom reserve);

    /// <summary>Starts a loop that can wait for sockets. Throws if there is no free thread or socket.</summary>
    /// <param name="name">The name of its thread.</param>
    /// <param name="onFailure">Gets the exceptions that escape from its work. Each is a defect.</param>
    IEventLoop StartLoop(string name, Action<Exception> onFailure);

    /// <summary>Like <see cref="StartLoop"/>, but many loops with one name may share their threads. No work may block.</summary>
    IEventLoop StartSharedLoop(string name, Action<Exception> onFailure) => StartLoop(name, onFailure);

    /// <summary>Looks up the addresses of one family. One of the callbacks runs, after any time.</summary>
    void Resolve(DnsEndPoint name, IEventLoop loop, Action<IPAddress[]> onFound, Action<Exception> onFailed);

    /// <summary>Starts to listen. [::] means all interfaces of both families, and port 0 a free port.</summary>
    /// <exception cref="SocketException">The address cannot be used.</exception>
    IListener Listen(IPEndPoint address, int backlog);

    /// <summary>Begins a TCP handshake. One of the callbacks runs, after any time, unless the socket is closed before.</summary>
    /// <exception cref="SocketException">It has failed at once.</exception>
    ISocket Connect(IPEndPoint target, IEventLoop loop, Action onConnected, Action<SocketException> onFailed);

    /// <summary>Prepares the encryption for a transport or a client.</summary>
    /// <returns>Null for plain text.</returns>
    ITls? StartTls(TlsSetup setup);
}

/// <summary>A listening socket. Use it on one loop.</summary>
internal interface IListener : IDisposable
{
    /// <summary>With the actual port.</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>Calls a function once, when a connection waits.</summary>
    void WhenReady(IEventLoop loop, Action action);

    /// <returns>Null if no connection waits.</returns>
    /// <exception cref="SocketException">For example, there is no free handle.</exception>
    ISocket? Accept();
}

/// <summary>One end of a TCP connection. Nothing blocks.</summary>
/// <remarks>One thread may read while another one writes. Any thread may close it, also repeatedly.</remarks>
internal interface ISocket : IDisposable
{
    IPEndPoint RemoteEndPoint { get; }

    /// <summary>The number of bytes that were read so far, below TLS.</summary>
    long BytesReceived { get; }

    /// <summary>The number of bytes that were written so far, below TLS.</summary>
    long BytesSent { get; }

    /// <summary>Whether bytes have arrived, and wait to be read. The end of the stream is no byte.</summary>
    bool HasUnreadBytes { get; }

    /// <summary>What the other side has presented. Null without TLS.</summary>
    IRemoteCertificate? Certificate => null;

    /// <returns>The number of bytes; 0 if there are none now.</returns>
    /// <exception cref="EndOfStreamException">The other side has sent all.</exception>
    /// <exception cref="IOException">The connection has broken, or was closed at this side.</exception>
    int Read(Span<byte> buffer);

    /// <returns>The number of bytes that it has taken, possibly 0. The next call must begin with the remaining ones.</returns>
    /// <exception cref="IOException">The connection has broken, or was closed at this side.</exception>
    int Write(ReadOnlySpan<byte> bytes);

    /// <summary>Calls a function once, when bytes wait or <see cref="Read"/> would throw. One such wait at a time.</summary>
    void WhenReadable(IEventLoop loop, Action action);

    /// <summary>Calls a function once, when there is room or <see cref="Write"/> would throw. One such wait at a time.</summary>
    void WhenWritable(IEventLoop loop, Action action);

    /// <summary>Lets the other side read the end of the stream after the written bytes. This side can still read. Never throws.</summary>
    void EndWriting();

    /// <summary>Lets the operating system end the connection if the next host does not answer for this time. Never throws.</summary>
    void SetUnresponsiveTimeout(TimeSpan timeout);
}

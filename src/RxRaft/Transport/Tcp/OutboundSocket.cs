using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Connects to a node without the thread pool: for another node, or for a remote client. Open it on its thread.</summary>
internal sealed class OutboundSocket(EndPoint address, TransportPlatform platform, SocketThread thread) : IDisposable
{
    private volatile Socket socket = platform.CreateSocket(address);

    /// <summary>It is replaced for each further address of a name.</summary>
    public Socket Socket => socket;

    /// <summary>Connects to the first address that accepts.</summary>
    /// <exception cref="SocketException">
    /// The error of the first address. A lookup puts those without a route last, and their errors would hide a refusal,
    /// as they do in .NET 10 (findings/dotnet-connect-reports-only-the-last-address.sh).
    /// </exception>
    public async Task ConnectAsync(Func<DnsEndPoint, Task<IPAddress[]>> resolve, CancellationToken cancellationToken)
    {
        EndPoint[] targets = [address];
        if (address is DnsEndPoint name)
        {
            var hosts = await resolve(name).WaitAsync(cancellationToken).ContinueOn(thread);
            targets = System.Array.ConvertAll(hosts, EndPoint (host) => new IPEndPoint(host, name.Port));
        }

        SocketException? firstFailure = null;
        foreach (var target in targets)
        {
            if (firstFailure is not null) ReplaceSocket();
            if (await TryConnectAsync(target, cancellationToken).ConfigureAwait(false) is not { } failure) return;

            firstFailure ??= failure;
        }

        throw firstFailure ?? new SocketException((int)SocketError.NoData);
    }

    /// <summary>Returns the stream of the connected socket, after the TLS handshake if there is one.</summary>
    /// <inheritdoc cref="TlsAuthenticator.AuthenticateAsClientAsync"/>
    public async Task<Stream> CreateStreamAsync(TlsAuthenticator? tls, NodeId? peer, CancellationToken cancellationToken)
    {
        socket.Blocking = true;             // NetworkStream demands it
        var polled = new PolledStream(socket);
        Stream stream = polled;
        if (tls is not null)
        {
            // The check of a certificate blocks, for seconds if it has to fetch a revocation list.
            using var handshakeThread = new SocketThread("raft TLS handshake");
            polled.Attach(handshakeThread);
            stream = await handshakeThread.Run(() => tls.AuthenticateAsClientAsync(polled, peer, cancellationToken)).ContinueOn(thread);
        }

        polled.Attach(thread);
        return stream;
    }

    /// <summary>Closes the socket. May be called from any thread, and repeatedly.</summary>
    public void Dispose() => socket.ShutdownAndDispose();

    /// <summary>A socket that has failed to connect cannot try again.</summary>
    private void ReplaceSocket()
    {
        socket.Dispose();
        socket = platform.CreateSocket(address);
    }

    private async Task<SocketException?> TryConnectAsync(EndPoint target, CancellationToken cancellationToken)
    {
        try
        {
            socket.Blocking = false;
            socket.Connect(target);
            return null;
        }
        catch (SocketException failure)
        {
            if (failure.SocketErrorCode is not (SocketError.WouldBlock or SocketError.InProgress)) return failure;
        }

        do await thread.WaitAsync(socket, SelectMode.SelectWrite, cancellationToken).ConfigureAwait(false);
        while (!socket.Poll(0, SelectMode.SelectWrite) && !socket.Poll(0, SelectMode.SelectError));

        var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        return error != 0 ? new(error) : socket.Connected ? null : new((int)SocketError.NotConnected);
    }
}

using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Creates, configures and closes the sockets of the TCP transport.</summary>
internal static class SocketExtensions
{
    private const int Tcp = 6, TcpQuickAck = 12, TcpUserTimeout = 18;         // Linux

    private static readonly byte[] Disabled = new byte[sizeof(int)];

    /// <summary>Creates a socket that can connect to an IP address, or listen at it.</summary>
    public static Socket CreateFor(EndPoint address) => new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Returns the remote address of an accepted socket. A socket for both families shows IPv4 addresses as IPv6 ones.</summary>
    public static IPEndPoint GetRemoteAddress(this Socket socket) => socket.RemoteEndPoint switch
    {
        IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped => new(mapped.Address.MapToIPv4(), mapped.Port),
        var other => other as IPEndPoint ?? new(IPAddress.None, 0),
    };

    /// <summary>
    /// Disables Nagle's algorithm and enables the detection of unresponsive peers: by keep-alive probes and, on Linux, also
    /// by data that the peer does not acknowledge.
    /// </summary>
    public static void Configure(this Socket socket, TimeSpan unresponsivePeerTimeout)
    {
        var seconds = Math.Max(1, (int)unresponsivePeerTimeout.TotalSeconds);
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, Math.Max(1, seconds / 2));
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / 5));
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(Tcp, TcpUserTimeout, BitConverter.GetBytes((uint)unresponsivePeerTimeout.TotalMilliseconds));
    }

    /// <summary>
    /// Makes Linux acknowledge only every other segment. On a connection that carries data in one direction, it otherwise
    /// sends an acknowledgement for each read, which takes as long as the read itself. Linux enables this mode again after a
    /// pause, so call this method repeatedly.
    /// </summary>
    public static void DisableQuickAck(this Socket socket)
    {
        if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(Tcp, TcpQuickAck, Disabled);
    }

    /// <summary>Closes a socket and ends blocking reads on it. May be called from any thread, and repeatedly.</summary>
    public static void ShutdownAndDispose(this Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The socket is not connected, or no longer: it only has to be disposed of.
        }

        socket.Dispose();
    }
}

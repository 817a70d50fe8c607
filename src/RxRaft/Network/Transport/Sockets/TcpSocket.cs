using System.IO;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>A TCP socket of the operating system, in non-blocking mode.</summary>
internal sealed class TcpSocket(Socket socket, IPEndPoint remoteEndPoint) : PolledSocket(socket), ISocket
{
    private const int Tcp = 6, TcpUserTimeout = 18;         // Linux
    private const int TcpInitialRto = unchecked((int)0x9800_0011);      // SIO_TCP_INITIAL_RTO of Windows

    /// <summary>Windows takes a buffer of any size at once. That would hide a slow reader, and the progress of a large frame.</summary>
    private static readonly int MaxSendBytes = OperatingSystem.IsWindows() ? 64 << 10 : int.MaxValue;

    public IPEndPoint RemoteEndPoint => remoteEndPoint;

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public bool HasUnreadBytes
    {
        get
        {
            var count = 0;
            if (!IsClosed) IgnoreEnd(() => count = Socket.Available);
            return count > 0;
        }
    }

    public void Configure()
    {
        Socket.Blocking = false;
        IgnoreEnd(() => Socket.NoDelay = true);
    }

    /// <inheritdoc cref="INetwork.Connect"/>
    public void Connect(IEventLoop loop, Action onConnected, Action<SocketException> onFailed)
    {
        Configure();
        if (OperatingSystem.IsWindows() && IPAddress.IsLoopback(remoteEndPoint.Address)) DisableSynRetransmission();
        try
        {
            Socket.Connect(remoteEndPoint);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The handshake is under way.
        }

        WhenWritable(loop, () =>
        {
            if (IsClosed) return;

            var error = (int)Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            if (error == 0 && Socket.Connected) onConnected();
            else onFailed(new(error != 0 ? error : (int)SocketError.NotConnected));
        });
    }

    public int Read(Span<byte> buffer)
    {
        try
        {
            var count = Socket.Receive(buffer, SocketFlags.None, out var error);
            if (!HasSucceeded(error)) return 0;

            BytesReceived += count;
            return count > 0 ? count : throw new EndOfStreamException("The peer closed the connection");
        }
        catch (ObjectDisposedException failure)
        {
            throw new IOException("The socket was closed", failure);
        }
    }

    public int Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var total = 0;
            while (true)
            {
                var count = Socket.Send(bytes.Slice(total, Math.Min(bytes.Length - total, MaxSendBytes)), SocketFlags.None, out var error);
                if (!HasSucceeded(error)) return total;

                BytesSent += count;
                total += count;
                if (count < MaxSendBytes || total == bytes.Length) return total;
            }
        }
        catch (ObjectDisposedException failure)
        {
            throw new IOException("The socket was closed", failure);
        }
    }

    public void WhenReadable(IEventLoop loop, Action action) => Wait(loop, SelectMode.SelectRead, action);

    public void WhenWritable(IEventLoop loop, Action action) => Wait(loop, SelectMode.SelectWrite, action);

    public void EndWriting() => TryShutdown(SocketShutdown.Send);

    /// <remarks>By keep-alive probes and, on Linux, also by data that is not acknowledged.</remarks>
    public void SetUnresponsiveTimeout(TimeSpan timeout) => IgnoreEnd(() =>
    {
        var seconds = (int)timeout.TotalSeconds;
        Socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, Math.Max(1, seconds / 2));
        Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / 5));
        Socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
            Socket.SetRawSocketOption(Tcp, TcpUserTimeout, BitConverter.GetBytes((uint)timeout.TotalMilliseconds));
    });

    /// <summary>Hands the socket over to an ordinary stream, which then owns it.</summary>
    public Stream ToStream()
    {
        Socket.Blocking = true;
        return new NetworkStream(Socket, ownsSocket: true);
    }

    /// <returns>False if the operation would have to wait.</returns>
    private static bool HasSucceeded(SocketError error)
    {
        if (error is SocketError.Success or SocketError.WouldBlock) return error == SocketError.Success;

        var failure = new SocketException((int)error);
        throw new IOException(failure.Message, failure);
    }

    /// <summary>Windows repeats a refused request to connect for 2 s. Only on loopback is no repetition needed for lost packets.</summary>
    private void DisableSynRetransmission()
    {
        byte[] parameters = [0xFF, 0xFF, 0xFE, 0];      // TCP_INITIAL_RTO_PARAMETERS: unspecified round trip, no retransmissions, padding

        // Older versions read 0xFE as a count.
        if (OperatingSystem.IsWindowsVersionAtLeast(10, 0, 16299)) IgnoreEnd(() => Socket.IOControl(TcpInitialRto, parameters, null));
    }
}

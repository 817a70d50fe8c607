using System.IO;
using System.Net.Sockets;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Tells the other side of an inbound connection that its bytes arrive. Thread-safe.</summary>
/// <remarks>It does not depend on the reading thread: a busy node or a slow disk is no reason to replace a connection.</remarks>
internal sealed class PongSender(Socket socket)
{
    private readonly Lock gate = new();
    private volatile Stream? output;
    private volatile bool isWaitingForBytes;
    private volatile bool hasReceivedBytes;
    private volatile bool isWithinFrame;
    private volatile bool hasBeenBetweenFrames;         // since the last Pong
    private long lastDueAt = Environment.TickCount64;

    /// <summary>The time since a Pong was last due, in milliseconds.</summary>
    public uint Silence => (uint)Math.Clamp(Environment.TickCount64 - Volatile.Read(ref lastDueAt), 0, uint.MaxValue);

    /// <summary>Creates the stream of the socket. It lies below TLS, so that an incomplete TLS record also counts as progress.</summary>
    public PolledStream CreateStream() => new ObservedStream(socket, this);

    /// <summary>Enables the answers, after the handshake. From now on nothing else may write to the stream.</summary>
    public void Start(Stream stream) => output = stream;

    /// <summary>Records where a read has ended. On a link that keeps up, that is often between two frames.</summary>
    public void OnRead(bool endsWithinFrame)
    {
        isWithinFrame = endsWithinFrame;
        if (!endsWithinFrame) hasBeenBetweenFrames = true;
    }

    /// <summary>Sends a Pong, unless the reading thread has waited for bytes ever since the last one. Does not block.</summary>
    /// <returns>Whether it has sent a <see cref="KeepAlive.BusyPong"/>.</returns>
    public bool SendIfDue()
    {
        if (output is not { } stream) return false;

        try
        {
            lock (gate)
            {
                var isDue = socket.Available > 0 || !isWaitingForBytes || hasReceivedBytes;
                if (!isDue || !socket.Poll(0, SelectMode.SelectWrite)) return false;

                var isBusy = hasReceivedBytes && isWithinFrame && !hasBeenBetweenFrames;
                (hasReceivedBytes, hasBeenBetweenFrames) = (false, false);
                Volatile.Write(ref lastDueAt, Environment.TickCount64);
                stream.Write((isBusy ? KeepAlive.BusyPong : KeepAlive.Pong).Span);
                return isBusy;
            }
        }
        catch (Exception)
        {
            output = null;                  // the connection has ended, which the reading thread reports
            return false;
        }
    }

    private sealed class ObservedStream(Socket socket, PongSender sender) : PolledStream(socket)
    {
        // For a derived class, NetworkStream.Read would copy the bytes through a rented array.
        public override int Read(Span<byte> buffer)
        {
            sender.isWaitingForBytes = true;
            try
            {
                return Socket.Receive(buffer);
            }
            catch (SocketException failure)
            {
                throw new IOException(failure.Message, failure);
            }
            finally
            {
                sender.hasReceivedBytes = true;
                sender.isWaitingForBytes = false;
            }
        }
    }
}

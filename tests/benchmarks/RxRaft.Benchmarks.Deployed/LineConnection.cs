using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Lines over TLS, with blocking calls.</summary>
internal sealed class LineConnection(SslStream stream)
{
    public const byte End = (byte)'\n';

    private readonly byte[] buffer = new byte[1 << 20];
    private int length, taken;

    public static async Task<LineConnection> ConnectAsync(string address, SslClientAuthenticationOptions options)
    {
        using var retries = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var attempt = 0; ; attempt++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Connect(IPEndPoint.Parse(address));
                return Secure(socket, tls => tls.AuthenticateAsClient(options));
            }
            catch (SocketException) when (attempt < 600)
            {
                socket.Dispose();
                await retries.WaitForNextTickAsync();
            }
        }
    }

    public static LineConnection Accept(string address, SslServerAuthenticationOptions options)
    {
        using var listener = new TcpListener(IPEndPoint.Parse(address));
        listener.Start();
        return Secure(listener.AcceptSocket(), tls => tls.AuthenticateAsServer(options));
    }

    /// <summary>Repeats work on a new thread, until one of its connections ends.</summary>
    public static void RepeatUntilClosed(Action work)
    {
        new Thread(Run) { IsBackground = true }.Start();

        void Run()
        {
            try
            {
                while (true) work();
            }
            catch (IOException)
            {
                // The measurement is over.
            }
        }
    }

    public void Write(ReadOnlySpan<byte> lines) => stream.Write(lines);

    /// <summary>Returns one or more whole lines, with their ends. They are valid until the next call.</summary>
    public ReadOnlySpan<byte> ReadLines()
    {
        buffer.AsSpan(taken..length).CopyTo(buffer);
        length -= taken;
        for (taken = 0; taken == 0;)
        {
            var count = stream.ReadAtLeast(buffer.AsSpan(length), minimumBytes: 1);
            if (buffer.AsSpan(length, count).LastIndexOf(End) is >= 0 and var last) taken = length + last + 1;
            length += count;
        }

        return buffer.AsSpan(0, taken);
    }

    private static LineConnection Secure(Socket socket, Action<SslStream> authenticate)
    {
        socket.NoDelay = true;
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        authenticate(tls);
        return new(tls);
    }
}

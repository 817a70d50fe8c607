using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Connects to a transport with a plain socket, so that a test can send any bytes.</summary>
internal static class RawClient
{
    public static async Task<TcpClient> Connect(TestTransport node)
    {
        var client = new TcpClient();
        await client.ConnectAsync(node.Transport.LocalEndPoint);
        return client;
    }

    /// <summary>The first bytes that S2 sends to S1: the preface and a Hello, which a test can change.</summary>
    public static byte[] EncodeHello(Action<Proto.Hello>? change = null)
    {
        var hello = Handshake.CreateHello(TestClusterId, S2, S1);
        change?.Invoke(hello);
        return Handshake.EncodeWithPreface(Proto.Kind.Hello, hello).ToArray();
    }

    public static int GetLocalPort(TcpClient client) => ((IPEndPoint)client.Client.LocalEndPoint!).Port;

    /// <summary>Waits until the other side has closed the connection.</summary>
    public static async Task ReadUntilClosed(TcpClient client)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        var buffer = new byte[1_000];
        try
        {
            while (await client.GetStream().ReadAsync(buffer, timeout.Token) > 0) { }
        }
        catch (IOException)
        {
            // The connection was reset, because the other side had not read all data.
        }
    }
}

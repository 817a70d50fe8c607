using System.Net.Sockets;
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
}

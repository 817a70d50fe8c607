using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Time.Testing;

namespace RxRaft.Samples.KeyValue;

public sealed class ClientConnectionTests : IAsyncLifetime
{
    private const int SmallBuffer = 4096;                   // a server that sends more must wait for the client

    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    private readonly Socket listener = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource stop = new();
    private Socket client = null!;
    private Socket server = null!;

    [Fact]
    public async Task Unauthenticated_client_that_reads_no_replies_uses_little_memory()
    {
        var session = CreateSession(password: "secret");
        await SendAsync(string.Concat(Enumerable.Repeat("HELLO\n", 5000)));

        var connection    = new ClientConnection(server, session).RunAsync(stop.Token, stop.Token);     // until it must wait for the client
        var bufferedBytes = session.Writer.Written.Length;
        await stop.CancelAsync();
        await connection;

        Assert.InRange(bufferedBytes, 0, 8 << 10);
    }

    [Fact]
    public async Task Http_request_closes_the_connection_without_executing_its_body()
    {
        await SendAsync("POST / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\nPING\r\n");

        await new ClientConnection(server, CreateSession(password: null)).RunAsync(stop.Token, stop.Token).WaitAsync(TestTimeout);

        Assert.Equal("-ERR HTTP is not supported: connect with a Redis client\r\n", await ReceiveAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("PING\r\nAUTH wrong\r\n")]
    [InlineData("AUTH secret\r\nRESET\r\n")]                // RESET ends the authentication
    public async Task Unauthenticated_client_gets_an_error_and_is_disconnected_after_a_timeout(string requests)
    {
        var clock      = new FakeTimeProvider();
        var connection = new ClientConnection(server, CreateSession(password: "secret"), clock).RunAsync(stop.Token, stop.Token);
        await SendAsync(requests);
        var requestCount = requests.Count(character => character == '\n');
        for (var replies = ""; replies.Count(character => character == '\n') < requestCount;) replies += await ReceiveAsync();

        clock.Advance(ClientSession.AuthenticationTimeout - TimeSpan.FromTicks(1));
        Assert.False(connection.IsCompleted);
        clock.Advance(TimeSpan.FromTicks(1));

        await connection.WaitAsync(TestTimeout);
        Assert.Equal("-ERR no AUTH within 10 s\r\n", await ReceiveAsync());
        Assert.Equal("", await ReceiveAsync());
    }

    [Fact]
    public async Task Unauthenticated_client_that_reads_no_replies_is_disconnected_too()
    {
        var clock = new FakeTimeProvider();
        await SendAsync(string.Concat(Enumerable.Repeat("HELLO\n", 5000)));
        var connection = new ClientConnection(server, CreateSession(password: "secret"), clock).RunAsync(stop.Token, stop.Token);

        clock.Advance(ClientSession.AuthenticationTimeout);

        await connection.WaitAsync(TestTimeout);
    }

    [Theory]
    [InlineData("secret")]
    [InlineData(null)]
    public async Task Client_with_the_password_or_without_need_of_one_has_no_timeout(string? password)
    {
        var clock      = new FakeTimeProvider();
        var connection = new ClientConnection(server, CreateSession(password), clock).RunAsync(stop.Token, stop.Token);
        await SendAsync("AUTH secret\r\n");
        await ReceiveAsync();

        clock.Advance(TimeSpan.FromDays(1));
        await SendAsync("PING\r\n");

        Assert.Equal("+PONG\r\n", await ReceiveAsync());
        Assert.False(connection.IsCompleted);
    }

    [Fact]
    public void Connection_uses_TCP_keep_alive_after_a_minute()
    {
        _ = new ClientConnection(server, CreateSession(password: null)).RunAsync(stop.Token, stop.Token);

        Assert.NotEqual(0, server.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(60, server.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    [Theory]
    [InlineData("*2\r\n$4\r\nECHO\r\n$1000000\r\n", "x", 900_000, "", 900_000)]             // half of a large part
    [InlineData("*60000\r\n", "$0\r\n\r\n", 50_000, "", 2_000_000)]                         // empty parts need memory too
    [InlineData("", "x", 60_000, "", 60_000)]                                               // half of a line
    [InlineData("*2\r\n$4\r\nECHO\r\n$900000\r\n", "x", 900_000, "\r\n", 1_800_000)]        // the request and its unread reply
    public async Task Stalled_client_is_disconnected_when_another_needs_its_memory(
        string start, string repeated, int count, string end, int minBytes)
    {
        var (session, clock) = (CreateSession(password: null), new FakeTimeProvider());
        var memory     = session.Server.ClientMemory;
        var connection = new ClientConnection(server, session, clock).RunAsync(stop.Token, stop.Token);
        await SendAsync(start + string.Concat(Enumerable.Repeat(repeated, count)) + end);
        await WaitUntil(() =>
        {
            clock.Advance(ClientConnection.SharedValueTime);
            return memory.UsedBytes >= minBytes;
        });

        new ClientMemory.Account(memory, () => { }).Hold(memory.MaxBytes);

        await connection.WaitAsync(TestTimeout);
        Assert.Equal((memory.MaxBytes, 1), (memory.UsedBytes, memory.EvictedClients));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Client_occupies_no_memory_after_it_has_read_its_reply_or_disconnected(bool reads)
    {
        var session = CreateSession(password: null);
        var value   = $"$500000\r\n{new string('x', 500_000)}\r\n";     // many sends: Windows accepts some beyond the buffer's size
        _ = new ClientConnection(server, session).RunAsync(stop.Token, stop.Token);
        await SendAsync($"*2\r\n$4\r\nECHO\r\n{value}PING\r\n");
        await WaitUntil(() => session.Server.ClientMemory.UsedBytes > 0);

        if (reads) Assert.Equal($"{value}+PONG\r\n", await TextClient.ReadAsync(new(client), value.Length + 7));
        else client.Dispose();

        await WaitUntil(() => session.Server.ClientMemory.UsedBytes == 0);
    }

    [Theory]
    [InlineData(null, null, "PING", true)]
    [InlineData("app", "op", "AUTH operator op", true)]
    [InlineData(null, "op", "AUTH operator op", true)]
    [InlineData(null, "op", "HELLO 3 AUTH operator op", true)]
    [InlineData(null, "op", "PING", false)]
    [InlineData("app", null, "AUTH app\nAUTH operator app", false)]
    [InlineData("app", "op", "AUTH app\nAUTH operator app\nAUTH op", false)]
    [InlineData("app", "op", "AUTH operator op\nAUTH app", false)]
    [InlineData(null, "op", "AUTH operator op\nRESET", false)]
    public async Task Only_an_operator_may_change_the_cluster(string? password, string? operatorPassword, string requests, bool isOperator)
    {
        var session = CreateSession(password, operatorPassword);
        await SendAsync($"{requests}\n{(isOperator ? "" : "RAFT ADD 2\nRAFT REMOVE 1\nRAFT TRANSFER\n")}QUIT\n");

        await new ClientConnection(server, session).RunAsync(stop.Token, stop.Token).WaitAsync(TestTimeout);

        Assert.Equal((isOperator, isOperator ? 0 : 3), (session.IsOperator, (await ReceiveAsync()).AsSpan().Count("-NOPERM")));
    }

    public async ValueTask InitializeAsync()
    {
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        client = new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = SmallBuffer };
        await client.ConnectAsync(listener.LocalEndPoint!);
        server = await listener.AcceptAsync();
        server.SendBufferSize = SmallBuffer;
    }

    public ValueTask DisposeAsync()
    {
        foreach (var socket in new[] { client, server, listener }) socket.Dispose();
        stop.Dispose();
        return default;
    }

    private Task<int> SendAsync(string text) => client.SendAsync(Encoding.ASCII.GetBytes(text));

    /// <summary>Returns the bytes that have arrived; empty if the connection is closed.</summary>
    private async Task<string> ReceiveAsync()
    {
        var buffer = new byte[1000];
        return Encoding.ASCII.GetString(buffer, 0, await client.ReceiveAsync(buffer).WaitAsync(TestTimeout));
    }

    private static ClientSession CreateSession(string? password, string? operatorPassword = null)
    {
        var (nodeId, endPoint) = (new NodeId(1), new IPEndPoint(IPAddress.Loopback, 1));
        var addresses = new NodeAddresses { [nodeId] = endPoint };
        var options   = new StoreOptions(nodeId, addresses, addresses, "none")
        {
            RaftEndPoint   = endPoint,
            ClientEndPoint = endPoint,
            Password       = Optional(password),
            OperatorPassword = Optional(operatorPassword),
        };
        var node = new StoreNode(options, null!, null!);
        return new ClientSession(new RespServer(node, null!, null!));
    }
}

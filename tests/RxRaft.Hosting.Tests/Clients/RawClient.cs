using System.Buffers;
using System.Net;
using System.Reactive.Concurrency;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Links;
using RxRaft.Testing;
using RxRaft.Wire;

namespace RxRaft.Client;

/// <summary>Sends single requests of client.proto to one node, also those that the real client would not send.</summary>
internal sealed class RawClient : IAsyncDisposable
{
    private readonly IEventLoop loop;
    private readonly NodeConnection connection;

    private RawClient(WelcomedConnection welcomed)
    {
        loop = welcomed.Connection.Loop = SocketNetwork.Default.StartLoop("test", welcomed.Connection.Close);
        connection = new(welcomed.Connection, welcomed.Welcome);
        loop.Schedule(() => connection.Start(MaxWait, () => LinkUrgency.Urgent, _ => { }));
    }

    public static async Task<RawClient> Connect(ServingCluster cluster, ulong node = 1, ClientVersion? version = null)
    {
        await cluster.WaitForLeader();
        return new(await ShakeHands(cluster.Addresses[new(node)], tls: null, version));
    }

    public static Task<WelcomedConnection> ShakeHands(EndPoint address, ITls? tls, ClientVersion? version = null)
    {
        var hello = NodeLink.CreateHello(ServingCluster.Name, version ?? ClientVersion.Unknown);
        return SocketNetwork.Default.ConnectOnceAsync<WelcomedConnection>(
            address, MaxWait, dialed => OutboundHandshake.Begin(dialed, hello, tls), default);
    }

    /// <summary>Creates the first command of a session.</summary>
    public static Request CreateCommand(Session session, KeyValueCommand command)
    {
        var bytes = new ArrayBufferWriter<byte>();
        KeyValueStateMachine.Instance.CommandSerializer.Serialize(command, bytes);
        var content = ByteString.CopyFrom(bytes.WrittenSpan);
        return new() { Command = new() { Session = session, Sequence = 1, FirstUnanswered = 1, Command_ = content } };
    }

    public async Task<Session> OpenSession() => (await Send(new() { OpenSession = new() })).Session;

    public async Task<Reply> Send(Request request)
    {
        var reply = new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var sent = connection.Send(request, reply.SetResult, out _);
        return await reply.Task.WaitAsync(MaxWait);
    }

    public async ValueTask DisposeAsync()
    {
        connection.Dispose();
        loop.Dispose();
        await loop.Completion;
    }
}

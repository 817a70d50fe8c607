using System.Buffers;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Client.Wire;
using RxRaft.Testing;

namespace RxRaft.Client;

/// <summary>Sends single requests of client.proto to one node, also those that the real client would not send.</summary>
internal sealed class RawClient : IAsyncDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly SocketThread thread;
    private readonly NodeConnection connection;
    private readonly Task running;

    private RawClient(NodeConnection connection, SocketThread thread)
    {
        (this.connection, this.thread) = (connection, thread);
        running = thread.Run(() => connection.RunAsync(ServingCluster.MaxWait, _ => { }, stop.Token));
    }

    public static async Task<RawClient> Connect(ServingCluster cluster, ulong node = 1)
    {
        await cluster.WaitForLeader();
        var handshake = NodeConnection.CreateHandshake(ServingCluster.Name, ClientVersion.Unknown, tls: null);
        var thread = new SocketThread("test");
        var dialer = new Dialer(TransportPlatform.Default, thread, ServingCluster.MaxWait);
        var opened = thread.Run(() => dialer.ConnectAsync(cluster.Addresses[new(node)], handshake, default));
        return new(await opened, thread);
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
        using var sent = connection.Send(request, reply.SetResult);
        return await reply.Task.WaitAsync(ServingCluster.MaxWait);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Dispose();
        thread.Dispose();
        stop.Dispose();
    }
}

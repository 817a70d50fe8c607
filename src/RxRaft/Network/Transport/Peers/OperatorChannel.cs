using System.Buffers;
using System.Collections.Concurrent;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;

namespace RxRaft.Transport;

/// <summary>Carries the requests of operators, renewals of leases, and their replies between nodes. Thread-safe.</summary>
/// <remarks>A request is sent at most once, and never waits for a connection: a late one could undo a newer decision.</remarks>
/// <param name="findPeer">Returns null if a node is not a peer.</param>
internal sealed class OperatorChannel(TransportContext context, Func<NodeId, RemotePeer?> findPeer)
{
    private readonly ConcurrentDictionary<(NodeId Peer, ulong Id), TaskCompletionSource<byte[]>> pending = new();
    private ulong lastId = context.Network.CreateRandomness().Next().Value;     // a reply to an earlier process must not fit

    /// <summary>Returns the reply to a request of a peer. Runs on a worker. By default the reply is empty.</summary>
    public Func<NodeId, byte[], Task<byte[]>> Handler { get; set; } = (_, _) => Task.FromResult<byte[]>([]);

    /// <summary>Returns the reply to a renewal, for the name of a state machine. Runs on a worker. By default the reply is empty.</summary>
    public Func<string, byte[], byte[]> RenewalHandler { get; set; } = (_, _) => [];

    /// <summary>Returns the time since the last Raft message from a peer; null if there was none.</summary>
    public TimeSpan? GetSilence(NodeId peer) =>
        findPeer(peer)?.LastReceivedAt is { } at && at != MonotonicTime.Never ? context.Loop.Time - at : null;

    /// <summary>Sends a request, and waits for its reply.</summary>
    /// <returns>Null if the request was certainly not executed: there is no connection, or the peer serves no requests.</returns>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the request may still be executed.</exception>
    public Task<byte[]?> RequestAsync(NodeId peer, byte[] request, CancellationToken cancellationToken) =>
        SendAsync(peer, machineName: "", request, cancellationToken);

    /// <summary>Sends a renewal of leases in a state machine, and waits for its reply.</summary>
    /// <inheritdoc cref="RequestAsync"/>
    public Task<byte[]?> RenewAsync(NodeId peer, string machineName, byte[] request, CancellationToken cancellationToken) =>
        SendAsync(peer, machineName, request, cancellationToken);

    /// <summary>Processes a request or a reply, without delaying the connection's thread.</summary>
    /// <exception cref="InvalidFrameException">The message is malformed.</exception>
    public void OnReceived(NodeId peer, Proto.Kind kind, ReadOnlySequence<byte> bytes)
    {
        var message = Handshake.Parse(Proto.OperatorMessage.Parser, bytes);
        var workers = context.Network.Workers;
        if (kind == Proto.Kind.OperatorRequest) workers.Run(() => _ = ReplyAsync(peer, message));
        else if (pending.TryGetValue((peer, message.Id), out var reply)) workers.Run(() => reply.TrySetResult(message.Body.ToByteArray()));
    }

    private async Task<byte[]?> SendAsync(NodeId peer, string machineName, byte[] request, CancellationToken cancellationToken)
    {
        var id = Interlocked.Increment(ref lastId);
        var reply = pending[(peer, id)] = new();
        try
        {
            if (!TrySend(peer, Proto.Kind.OperatorRequest, id, request, machineName)) return null;

            return await reply.Task.WaitAsync(cancellationToken).ContinueInline() is { Length: > 0 } body ? body : null;
        }
        finally
        {
            pending.TryRemove((peer, id), out _);
        }
    }

    private async Task ReplyAsync(NodeId peer, Proto.OperatorMessage request)
    {
        var (body, isRenewal) = (request.Body.ToByteArray(), request.StateMachine.Length > 0);
        try
        {
            var reply = isRenewal ? RenewalHandler(request.StateMachine, body) : await Handler(peer, body).ContinueInline();
            TrySend(peer, Proto.Kind.OperatorReply, request.Id, reply);
        }
        catch (Exception failure)
        {
            var subject = isRenewal ? "a renewal of leases" : "an operator's request";
            context.Monitor.Report(new TransportEvent.OperationFailed($"answer {subject} from {peer}", failure.Message));
        }
    }

    private bool TrySend(NodeId peer, Proto.Kind kind, ulong id, byte[] body, string machineName = "") =>
        findPeer(peer)?.Queue.TrySend(kind, new() { Id = id, Body = ByteString.CopyFrom(body), StateMachine = machineName }) == true;
}

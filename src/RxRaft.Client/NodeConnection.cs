using System.Collections.Concurrent;
using System.Reactive.Disposables;
using System.Threading.Channels;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>The connection of a client to one node: sends requests, and passes each reply to its sender. Thread-safe.</summary>
/// <remarks>Call its async methods on the <see cref="SocketThread"/> of the connection.</remarks>
internal sealed class NodeConnection(IDisposable socket, MessageStream messages, Proto.Welcome welcome) : IDisposable
{
    private const int PingsPerSilenceTimeout = 4;

    /// <summary>More than at a node: a client has few connections, and its feeds may bring much data.</summary>
    private const int ReadBytes = 128 << 10;

    private readonly Channel<Request> requests = Channel.CreateUnbounded<Request>(new() { SingleReader = true });
    private readonly ConcurrentDictionary<ulong, Action<Reply>> receivers = new();
    private readonly CancellationTokenSource closed = new();        // never disposed: its token is used after the end
    private ulong lastId;
    private long elapsedTicks;
    private int unansweredPings;

    public NodeId Node => new(welcome.Node);

    /// <summary>The latest <see cref="ApplyContext.ElapsedTime"/> that the node has reported.</summary>
    public long ElapsedTicks => Volatile.Read(ref elapsedTicks);

    /// <summary>Cancelled when the connection has ended.</summary>
    public CancellationToken Closed => closed.Token;

    /// <inheritdoc cref="MessageStream.LastPartialFrameAt"/>
    /// <remarks>Read it on the thread of the connection.</remarks>
    public long LastPartialFrameAt => messages.LastPartialFrameAt;

    private int MaxFrameBytes => (int)Math.Min(welcome.MaxFrameBytes, int.MaxValue);

    /// <summary>Returns the handshake for a <see cref="Dialer"/>: it authenticates both sides, and waits for the node's Welcome.</summary>
    public static Func<OutboundSocket, CancellationToken, Task<NodeConnection>> CreateHandshake(
        ClusterId cluster, ClientVersion version, TlsAuthenticator? tls) => async (socket, cancellationToken) =>
    {
        var hello = Handshake.CreateHello(cluster, self: default, peer: default);
        hello.IsClient = true;
        hello.ClientVersion = version.ToProto();
        var welcome = await socket.HandshakeAsync(hello, tls, cancellationToken).ConfigureAwait(false);
        return new(socket, new(socket.Stream, socket.Thread, ReadBytes), welcome);
    };

    /// <summary>Sends a request, and passes its replies to a function until the result is disposed.</summary>
    /// <param name="request">It is copied, so that it can be repeated.</param>
    /// <param name="onReply">Must be quick: it runs where the connection is read. It is not called when the connection ends.</param>
    public IDisposable Send(Request request, Action<Reply> onReply) => Send(request, onReply, out _);

    /// <summary>Like <see cref="Send(Request, Action{Reply})"/>, and returns the id for <see cref="GrantCredit"/>.</summary>
    public IDisposable Send(Request request, Action<Reply> onReply, out ulong id)
    {
        id = Interlocked.Increment(ref lastId);
        var copy = request.Clone();
        copy.Id = id;
        if (FrameHeader.HeaderLength + copy.CalculateSize() is var length && length > MaxFrameBytes)
        {
            onReply(Rejections.CreateReply(
                RejectionCause.TooLarge, $"the request has {length} bytes, but MaxFrameBytes of {Node} is {MaxFrameBytes}"));
            return Disposable.Empty;
        }

        receivers[copy.Id] = onReply;
        requests.Writer.TryWrite(copy);
        return Disposable.Create(() =>
        {
            receivers.TryRemove(copy.Id, out _);
            if (copy.Observe is not null || copy.Subscribe is not null) requests.Writer.TryWrite(new() { Id = copy.Id, Cancel = new() });
        });
    }

    /// <summary>Allows the node to send more messages of a subscription.</summary>
    public void GrantCredit(ulong id, uint messages) => requests.Writer.TryWrite(new() { Id = id, Credit = messages });

    /// <summary>Exchanges messages until the connection ends, and then throws the reason.</summary>
    public Task RunAsync(TimeSpan silenceTimeout, Action<Status> onStatus, CancellationToken cancellationToken)
    {
        messages.OnProgress = () => Volatile.Write(ref unansweredPings, 0);
        return messages.RunLoopsAsync(
        [
            ended => ReadRepliesAsync(onStatus, ended),
            ended => messages.WriteAllAsync(requests.Reader, Proto.Kind.ClientRequest, SkipIfAbandoned, mayBeSlow: false, ended),
            ended => PingAsync(silenceTimeout, ended),
        ], cancellationToken);
    }

    public void Dispose()
    {
        messages.Dispose();
        socket.Dispose();
        closed.Cancel();
    }

    private Request? SkipIfAbandoned(Request request) =>
        request.Ping is not null || request.Cancel is not null || receivers.ContainsKey(request.Id) ? request : null;

    private async Task ReadRepliesAsync(Action<Status> onStatus, CancellationToken ended)
    {
        while (true)
        {
            var reply = await messages.ReadAsync(MaxFrameBytes, static (header, bytes) =>
                header.Kind == Proto.Kind.ClientReply ? Handshake.Parse(Reply.Parser, bytes) : null, ended).ConfigureAwait(false);
            if (reply?.ElapsedTime > 0) Volatile.Write(ref elapsedTicks, reply.ElapsedTime);
            if (reply?.Status is { } status) onStatus(status);
            else if (reply is not null && receivers.TryGetValue(reply.Id, out var onReply)) onReply(reply);
        }
    }

    /// <summary>Counts pings instead of time, so that a pause of this process does not look like silence of the node.</summary>
    private async Task PingAsync(TimeSpan silenceTimeout, CancellationToken ended)
    {
        while (Interlocked.Increment(ref unansweredPings) <= PingsPerSilenceTimeout)
        {
            requests.Writer.TryWrite(new() { Id = Interlocked.Increment(ref lastId), Ping = new() });
            await messages.Thread.Delay(silenceTimeout / PingsPerSilenceTimeout, ended).ConfigureAwait(false);
        }

        throw new TimeoutException(TextFormat.Invariant($"{Node} has not answered for {silenceTimeout.TotalSeconds:0.#} s"));
    }
}

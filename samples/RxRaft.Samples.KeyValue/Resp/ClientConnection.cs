using System.Buffers;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>Serves one client: reads requests, executes them in order and sends the replies.</summary>
/// <param name="socket">Socket of the client. It is closed at the end.</param>
/// <param name="session">State of this connection.</param>
/// <param name="timeProvider">By default the system clock.</param>
internal sealed class ClientConnection(Socket socket, ClientSession session, TimeProvider? timeProvider = null)
{
    private const int SmallBufferBytes = 2 << 10, ChunkBytes = 64 << 10;

    /// <summary>
    /// The values in a reply count as the client's memory only after this time. At first they belong to the store, but they may be
    /// overwritten there. So any number of clients can read large values, if they do read.
    /// </summary>
    public static readonly TimeSpan SharedValueTime = TimeSpan.FromSeconds(1);

    /// <summary>Sent to a client that has not authenticated in time.</summary>
    public static readonly string AuthenticationTimeoutError = FormattableString.Invariant(
        $"ERR no AUTH within {ClientSession.AuthenticationTimeout.TotalSeconds} s");

    private static readonly Either<Reply, CommandPlan> AuthenticationRequired =
        Left<Reply, CommandPlan>(new Reply.Error("NOAUTH Authentication required."));

    private readonly RequestParser parser = new();
    private readonly TimeProvider clock = timeProvider ?? TimeProvider.System;
    private readonly ClientMemory.Account memory = new(session.Server.ClientMemory, () => socket.Close(timeout: 0));
    private readonly byte[] buffer = new byte[SmallBufferBytes];
    private CancellationTokenSource? authenticationTimeout;     // only while the client is not authenticated
    private long executingBytes;                                // memory of the requests from the last receive

    /// <summary>Runs until the client disconnects or the server stops. Failures close the connection and are not thrown.</summary>
    /// <param name="stopReceiving">Stops reading requests. Requests that were received are still answered.</param>
    /// <param name="stopSending">Stops sending replies too.</param>
    public async Task RunAsync(CancellationToken stopReceiving, CancellationToken stopSending)
    {
        using var ownedSocket = socket;
        try
        {
            ConfigureSocket();
            while (!session.IsClosing && await ReceiveAsync(stopReceiving).ConfigureAwait(false) is > 0 and var count)
            {
                while (count == buffer.Length && memory.MustWait) await Task.Delay(1, stopSending).ConfigureAwait(false);
                var input = ReceiveMore(ref count);
                executingBytes = input.Length;
                await ExecuteReceivedAsync(input.AsMemory(0, count), stopReceiving, stopSending).ConfigureAwait(false);
                if (input != buffer) ArrayPool<byte>.Shared.Return(input);
                executingBytes = 0;
                memory.Hold(AllocatedBytes);
            }
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has disconnected or was evicted, the node stops, or the client has not authenticated in time.
            if (authenticationTimeout is { IsCancellationRequested: true } && !stopReceiving.IsCancellationRequested)
                SendAuthenticationTimeoutError();
        }
        finally
        {
            memory.Close();
            authenticationTimeout?.Dispose();
        }
    }

    /// <summary>Sends an error and closes the socket.</summary>
    public static async Task RejectAsync(Socket socket, string error)
    {
        using var ownedSocket = socket;
        try
        {
            await socket.SendAsync(Encoding.ASCII.GetBytes($"-{error}\r\n")).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // The client has disconnected already.
        }
    }

    private RequestLimits Limits =>
        session.IsAuthenticated ? RequestLimits.Authenticated : RequestLimits.Unauthenticated;

    private long AllocatedBytes => parser.AllocatedBytes + executingBytes + session.Writer.AllocatedBytes + session.ClientName.Length;

    private void ConfigureSocket()
    {
        const int Tcp = 6, TcpNotSentLowWatermark = 25;         // Linux

        // Without keep-alive, the connection of a host that was switched off stays open forever. This ends it after 90 s.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        socket.NoDelay = true;
        try
        {
            // Linux would keep up to 4 MiB of unread replies for each client, which count towards the memory limit of a container.
            if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(Tcp, TcpNotSentLowWatermark, BitConverter.GetBytes(2 * ChunkBytes));
        }
        catch (SocketException)
        {
            // Not every sandbox has this option.
        }
    }

    /// <summary>Continues in a rented buffer if more bytes have arrived. So a connection that waits needs only a small one.</summary>
    /// <returns>The buffer with all received bytes.</returns>
    private byte[] ReceiveMore(ref int count)
    {
        if (count < buffer.Length || Limits.ReceiveBufferBytes <= buffer.Length || socket.Available == 0) return buffer;

        var large = ArrayPool<byte>.Shared.Rent(Limits.ReceiveBufferBytes);
        buffer.CopyTo(large, 0);
        count += socket.Receive(large.AsSpan(count));
        return large;
    }

    private async Task ExecuteReceivedAsync(
        ReadOnlyMemory<byte> input, CancellationToken stopReceiving, CancellationToken stopSending)
    {
        var pipeline = new RequestPipeline(session.Node, session.Writer, () => SendAsync(stopSending));
        try
        {
            while (!session.IsClosing && ReadNextRequest(ref input) is { } request)
            {
                memory.Release();                               // from now on the client waits for the node
                executingBytes += request.Size + request.ArgumentCount * Request.MemoryPerPart;
                await ExecuteAsync(request, pipeline, stopReceiving).ConfigureAwait(false);
                if (session.Writer.Length > Limits.MaxBufferedReplyBytes)
                    await SendAsync(stopSending).ConfigureAwait(false);
            }

            await pipeline.FlushAsync().ConfigureAwait(false);
        }
        catch (RespProtocolException failure)
        {
            await pipeline.FlushAsync().ConfigureAwait(false);
            session.Writer.Write(Reply.GenericError($"Protocol error: {failure.Message}"));
            session.IsClosing = true;
        }

        await SendAsync(stopSending).ConfigureAwait(false);
    }

    /// <remarks>Avoids an additional task for authenticated clients, which are nearly all.</remarks>
    private ValueTask<int> ReceiveAsync(CancellationToken cancellationToken) =>
        CreateTimeout(cancellationToken) is { } timeout
            ? ReceiveAsync(timeout)
            : socket.ReceiveAsync(buffer, cancellationToken);

    private async ValueTask<int> ReceiveAsync(CancellationTokenSource timeout)
    {
        using var ownedTimeout = timeout;
        return await socket.ReceiveAsync(buffer, timeout.Token).ConfigureAwait(false);
    }

    /// <summary>
    /// Limits the total time of an unauthenticated client, whether it sends nothing or does not read its replies. The time
    /// begins again after RESET.
    /// </summary>
    /// <returns>Null if the client is authenticated.</returns>
    private CancellationTokenSource? CreateTimeout(CancellationToken cancellationToken)
    {
        if (session.IsAuthenticated)
        {
            authenticationTimeout?.Dispose();
            return authenticationTimeout = null;
        }

        authenticationTimeout ??= new(ClientSession.AuthenticationTimeout, clock);
        return CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, authenticationTimeout.Token);
    }

    private void SendAuthenticationTimeoutError()
    {
        try
        {
            socket.Blocking = false;                        // does not wait for a client that reads nothing
            socket.Send(Encoding.ASCII.GetBytes($"-{AuthenticationTimeoutError}\r\n"));
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The connection is closed without the message.
        }
    }

    private Request? ReadNextRequest(ref ReadOnlyMemory<byte> input)
    {
        parser.Limits = Limits;
        var remaining = input.Span;
        var request   = parser.ReadNext(ref remaining);
        input = input[(input.Length - remaining.Length)..];
        return request;
    }

    private async ValueTask ExecuteAsync(Request request, RequestPipeline pipeline, CancellationToken stopReceiving)
    {
        var plan = session.IsAuthenticated || CommandTable.IsAllowedUnauthenticated(request.Name)
            ? CommandTable.CreatePlan(request)
            : AuthenticationRequired;
        if (plan.Case is CommandPlan.Write or CommandPlan.Read)
        {
            await pipeline.AddAsync((CommandPlan)plan.Case, request.Size).ConfigureAwait(false);
            return;
        }

        await pipeline.FlushAsync().ConfigureAwait(false);      // replies stay in the order of the requests
        session.Writer.Write(plan.Case switch
        {
            CommandPlan.Local(var execute) => execute(session),
            CommandPlan.LocalAsync(var executeAsync) => await executeAsync(session, stopReceiving).ConfigureAwait(false),
            Reply error => error,
            _ => throw Unreachable.Case(plan),
        });
    }

    private async ValueTask SendAsync(CancellationToken stopSending)
    {
        using var timeout = CreateTimeout(stopSending);
        var (writer, cancellationToken) = (session.Writer, timeout?.Token ?? stopSending);
        if (writer.Length == 0) return;

        if (writer.ReferencedBytes == 0) await SendAsync(writer.Written, AllocatedBytes, cancellationToken).ConfigureAwait(false);
        else await SendInChunksAsync(cancellationToken).ConfigureAwait(false);
        writer.Clear();
        memory.Release();
    }

    private async ValueTask SendInChunksAsync(CancellationToken cancellationToken)
    {
        var (chunk, startedAt) = (ArrayPool<byte>.Shared.Rent(ChunkBytes), clock.GetTimestamp());
        var (heldBytes, isShared) = (AllocatedBytes + chunk.Length, true);
        foreach (var bytes in session.Writer.ReadChunks(chunk))
        {
            var sent = SendAsync(bytes, heldBytes, cancellationToken).AsTask();
            if (isShared && !sent.IsCompleted)
            {
                var timeLeft = TimeSpan.FromTicks(Math.Max(0, (SharedValueTime - clock.GetElapsedTime(startedAt)).Ticks));
                await sent.WaitAsync(timeLeft, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                isShared = sent.IsCompleted;
                if (!isShared) memory.Hold(heldBytes += session.Writer.ReferencedBytes);
            }

            await sent.ConfigureAwait(false);
        }

        ArrayPool<byte>.Shared.Return(chunk);
    }

    /// <param name="heldBytes">The memory that the client occupies if it does not read.</param>
    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, long heldBytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            var sent = socket.SendAsync(bytes, cancellationToken);
            if (!sent.IsCompleted) memory.Hold(heldBytes);
            bytes = bytes[await sent.ConfigureAwait(false)..];
        }
    }
}

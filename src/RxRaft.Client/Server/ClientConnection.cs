using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Security.Cryptography;
using System.Threading.Channels;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>The connection of one remote client, at a node. It limits the memory and the time that the client can use.</summary>
internal sealed class ClientConnection(MessageStream stream, IRequestHandler handler, ClientAdmission limits) : IDisposable
{
    /// <summary>A request holds one permit, and one more for each <see cref="BytesPerPermit"/>, until its reply is written.</summary>
    private const int Permits = 1_024, BytesPerPermit = 16 << 10;

    private const int MaxObservations = 4_096, MaxObservationMebibytes = 16;

    /// <summary>Half of the shortest <see cref="RemoteClientOptions.SilenceTimeout"/>.</summary>
    private static readonly TimeSpan BusyStatusInterval = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim permits = new(Permits);
    private readonly Channel<Func<Reply?>> replies = Channel.CreateUnbounded<Func<Reply?>>(new() { SingleReader = true });
    private readonly ConcurrentDictionary<ulong, (CancellationTokenSource Cancelled, long Bytes)> observations = new();
    private readonly TaskCompletionSource failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Serves a client until its connection or the node ends.</summary>
    public static async Task ServeAsync(Stream stream, IRequestHandler handler, ClientAdmission limits)
    {
        using var messages = new MessageStream(stream);
        using var connection = new ClientConnection(messages, handler, limits);
        await connection.RunAsync().ConfigureAwait(false);
    }

    public void Dispose() => permits.Dispose();

    private Task RunAsync() => MessageStream.RunLoopsAsync(
    [
        ReadRequestsAsync,
        SendStatusChangesAsync,
        ended => stream.WriteAllAsync(replies.Reader, Proto.Kind.ClientReply, create => create(), ended),
        handler.Completion.WaitAsync,
        failed.Task.WaitAsync,
    ], CancellationToken.None);

    private async Task ReadRequestsAsync(CancellationToken ended)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(ended);
        while (true)
        {
            silence.CancelAfter(limits.FrameTimeout);
            var (request, bytes) = await stream.ReadAsync(limits.MaxFrameBytes, static (header, message) =>
                (header.Kind == Proto.Kind.ClientRequest ? Handshake.Parse(Request.Parser, message) : null, header.FrameLength),
                silence.Token).ConfigureAwait(false);
            if (request is null) continue;
            if (request.Cancel is not null)
            {
                if (observations.TryRemove(request.Id, out var observation)) observation.Cancelled.Cancel();
                continue;
            }

            var cost = Math.Min(Permits, 1 + bytes / BytesPerPermit);
            for (var i = 0; i < cost; i++) await AcquirePermitAsync(silence.Token).ConfigureAwait(false);
            _ = AnswerAsync(request, cost, ended);
        }
    }

    /// <summary>Sends statuses while it waits, because neither pings nor the end of the connection are read meanwhile.</summary>
    private async Task AcquirePermitAsync(CancellationToken cancellationToken)
    {
        while (!await permits.WaitAsync(BusyStatusInterval, cancellationToken).ConfigureAwait(false))
            await SendAsync(id: 0, handler.GetStatus, cancellationToken).ConfigureAwait(false);
    }

    private async Task SendStatusChangesAsync(CancellationToken ended)
    {
        while (true)
        {
            var change = handler.NextStatus;
            await SendAsync(id: 0, handler.GetStatus, ended).ConfigureAwait(false);
            await change.WaitAsync(ended).ConfigureAwait(false);
        }
    }

    private async Task AnswerAsync(Request request, int cost, CancellationToken ended)
    {
        try
        {
            if (request.Observe is not null) await ObserveAsync(request, cost, ended).ConfigureAwait(false);
            else Post(request.Id, await handler.ExecuteAsync(request, ended).ConfigureAwait(false), cost);
        }
        catch (OperationCanceledException)
        {
            // The connection or the observation has ended.
        }
        catch (Exception failure)
        {
            failed.TrySetException(failure);        // the client repeats its requests on another connection
        }
    }

    private async Task ObserveAsync(Request request, int cost, CancellationToken ended)
    {
        var cancelled = new CancellationTokenSource();      // never disposed: a Cancel may arrive at any time
        long bytes = request.CalculateSize();
        if (observations.Count >= MaxObservations || bytes + observations.Sum(other => other.Value.Bytes) > MaxObservationMebibytes << 20
            || !observations.TryAdd(request.Id, (cancelled, bytes)))
        {
            Post(request.Id, () => new()
            {
                Rejected = new()
                {
                    Cause = (int)RejectionCause.InvalidRequest,
                    Reason = $"a client may have {MaxObservations} observations, each with its own id, "
                        + $"and with {MaxObservationMebibytes} MiB of arguments in total",
                },
            }, cost);
            return;
        }

        try
        {
            using var link = ended.Register(cancelled.Cancel);
            var createReply = await handler.ExecuteAsync(request, ended).ConfigureAwait(false);
            replies.Writer.TryWrite(() => Release(cost, reply: null));
            await SendChangesAsync(request.Id, createReply, cancelled.Token).ConfigureAwait(false);
        }
        finally
        {
            observations.TryRemove(new(request.Id, (cancelled, bytes)));
        }
    }

    private async Task SendChangesAsync(ulong id, DeferredReply createReply, CancellationToken cancelled)
    {
        var (lastHash, hasEnded) = (System.Array.Empty<byte>(), false);      // not the value: each could fill a frame
        while (true)
        {
            var (change, start) = (handler.NextState, Stopwatch.GetTimestamp());
            await SendAsync(id, CreateReplyIfChanged, cancelled).ConfigureAwait(false);
            if (hasEnded) return;

            // Under load, an observation uses at most a fifth of the time for which it had to wait for the connection.
            var pause = (int)Math.Clamp(4 * Stopwatch.GetElapsedTime(start).TotalMilliseconds, 1, 500);
            await Task.Delay(pause, cancelled).ConfigureAwait(false);
            await change.WaitAsync(cancelled).ConfigureAwait(false);        // unlike WhenAll, it leaves nothing behind when cancelled
        }

        Reply? CreateReplyIfChanged()
        {
            var reply = createReply();
            hasEnded = reply.Value is null;
            if (hasEnded) return reply;

            (var previousHash, lastHash) = (lastHash, SHA256.HashData(reply.Value!.Value_.Span));
            return previousHash.AsSpan().SequenceEqual(lastHash) ? null : reply;
        }
    }

    /// <summary>Completes when the reply has been created, so that its sender never has two in the queue.</summary>
    private Task SendAsync(ulong id, Func<Reply?> createReply, CancellationToken cancellationToken)
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replies.Writer.TryWrite(() =>
        {
            var reply = WithId(id, createReply());
            created.SetResult();
            return reply;
        });
        return created.Task.WaitAsync(cancellationToken);
    }

    private void Post(ulong id, DeferredReply createReply, int cost) =>
        replies.Writer.TryWrite(() => Release(cost, WithId(id, createReply())));

    private Reply? Release(int cost, Reply? reply)
    {
        permits.Release(cost);
        return reply;
    }

    private static Reply? WithId(ulong id, Reply? reply)
    {
        reply?.Id = id;
        return reply;
    }
}

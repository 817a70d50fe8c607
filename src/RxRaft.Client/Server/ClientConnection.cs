using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Security.Cryptography;
using System.Threading.Channels;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>The connection of one remote client, at a node. It limits the memory and the time that the client can use.</summary>
/// <remarks>
/// It runs on a <see cref="SocketThread"/>, which other clients may share. Reads, observations and feeds run the
/// application's code, so they run elsewhere. Each of the three has its own queue, and delays neither the others nor commands and pings.
/// </remarks>
internal sealed class ClientConnection(MessageStream stream, ClientVersion client, IRequestHandler handler, ClientAdmission limits)
{
    /// <summary>A request holds one permit, and one more for each <see cref="BytesPerPermit"/>, until its reply is written.</summary>
    private const int Permits = 1_024, BytesPerPermit = 16 << 10;

    private const int MaxObservations = 4_096, MaxObservationMebibytes = 16;

    private static readonly TimeSpan MinObservationPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Half of the shortest <see cref="RemoteClientOptions.SilenceTimeout"/>.</summary>
    private static readonly TimeSpan BusyStatusInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>An item for each permit in use. A waiter of a <see cref="SemaphoreSlim"/> would continue on the thread pool.</summary>
    private readonly Channel<bool> permits = Channel.CreateBounded<bool>(Permits);

    private readonly Channel<QueuedReply> replies = CreateQueue();
    private readonly Channel<QueuedReply> readReplies = CreateQueue();
    private readonly Channel<QueuedReply> observationReplies = CreateQueue();
    private readonly Channel<QueuedReply> feedReplies = CreateQueue();
    private readonly ConcurrentDictionary<ulong, (CancellationTokenSource Cancelled, long Bytes)> observations = new();
    private readonly ConcurrentDictionary<ulong, IFeedSender> subscriptions = new();        // each is also one of the observations
    private readonly StateEncoder states = new();
    private readonly TaskCompletionSource failed = new();
    private List<(ulong Id, int Cost, Query Query)> arrivedReads = [];
    private long lastBytesAt = Stopwatch.GetTimestamp();
    private (long WriteCount, long Since) unanswered = (-1, 0);
    private Task progressStatus = Task.CompletedTask;

    private SendBuffer FeedBuffer => field ??= new();

    /// <summary>Serves a client until its connection or the node ends. Call it on the thread.</summary>
    public static async Task ServeAsync(
        Stream stream, SocketThread thread, ClientVersion client, IRequestHandler handler, ClientAdmission limits)
    {
        using var messages = new MessageStream(stream, thread);
        await new ClientConnection(messages, client, handler, limits).RunAsync().ConfigureAwait(false);
    }

    private static Channel<QueuedReply> CreateQueue() => Channel.CreateUnbounded<QueuedReply>(new() { SingleReader = true });

    private Task RunAsync() => stream.RunLoopsAsync(
    [
        ReadRequestsAsync,
        WatchSilenceAsync,
        SendStatusChangesAsync,
        ended => WriteAllAsync(replies, mayBeSlow: false, ended),
        ended => WriteAllAsync(readReplies, mayBeSlow: true, ended),
        ended => WriteAllAsync(observationReplies, mayBeSlow: true, ended),
        ended => WriteAllAsync(feedReplies, mayBeSlow: true, ended),
        handler.Completion.WaitAsync,
        failed.Task.WaitAsync,
    ], CancellationToken.None);

    private Task WriteAllAsync(Channel<QueuedReply> queue, bool mayBeSlow, CancellationToken ended) =>
        stream.WriteAllAsync(queue.Reader, Proto.Kind.ClientReply, CreateReply, mayBeSlow, ended);

    private async Task WatchSilenceAsync(CancellationToken ended)
    {
        while (limits.FrameTimeout - Stopwatch.GetElapsedTime(lastBytesAt) is { Ticks: > 0 } remaining)
            await stream.Thread.Delay(remaining, ended).ConfigureAwait(false);
        throw new TimeoutException($"Nothing was read for {limits.FrameTimeout}");
    }

    private async Task ReadRequestsAsync(CancellationToken ended)
    {
        stream.OnProgress = () => OnBytesRead(ended);
        while (true)
        {
            await stream.ReceiveAsync(ended).ConfigureAwait(false);
            while (stream.TryRead(Proto.Kind.ClientRequest, Request.Parser, limits.MaxFrameBytes) is var (request, bytes))
            {
                if (TryControlObservation(request)) continue;

                var cost = Math.Min(Permits, 1 + bytes / BytesPerPermit);
                for (var i = 0; i < cost; i++)
                    if (!permits.Writer.TryWrite(true)) await WaitForPermitAsync(ended).ConfigureAwait(false);
                if (request.Read is { } query) arrivedReads.Add((request.Id, cost, query));
                else _ = AnswerAsync(request, cost, ended);
            }

            StartReads(ended);
        }
    }

    /// <summary>Executes a request that has no reply; false if it is of another kind.</summary>
    private bool TryControlObservation(Request request)
    {
        if (request.HasCredit) subscriptions.GetValueOrDefault(request.Id)?.Grant(request.Credit);
        else if (request.Cancel is null) return false;
        else if (observations.TryRemove(request.Id, out var observation)) observation.Cancelled.Cancel();
        return true;
    }

    /// <summary>Reads that have arrived together share one linearizable read of the node, which begins after all of them.</summary>
    private void StartReads(CancellationToken ended)
    {
        if (arrivedReads.Count == 0) return;

        _ = AnswerReadsAsync(arrivedReads, ended);
        arrivedReads = [];
    }

    /// <summary>Sends statuses while bytes arrive without a reply. On a slow link, the pings wait behind a large request.</summary>
    private void OnBytesRead(CancellationToken ended)
    {
        lastBytesAt = Stopwatch.GetTimestamp();
        if (stream.WriteCount != unanswered.WriteCount) unanswered = (stream.WriteCount, lastBytesAt);
        else if (Stopwatch.GetElapsedTime(unanswered.Since, lastBytesAt) >= BusyStatusInterval && progressStatus.IsCompleted)
            progressStatus = SendAsync(replies, id: 0, handler.GetStatus, ended);
    }

    /// <summary>Sends statuses while it waits, because neither pings nor the end of the connection are read meanwhile.</summary>
    private async Task WaitForPermitAsync(CancellationToken cancellationToken)
    {
        StartReads(cancellationToken);      // they hold permits
        while (!permits.Writer.TryWrite(true))
        {
            using var busy = stream.Thread.StartTimeout(BusyStatusInterval, cancellationToken);
            try
            {
                await permits.Writer.WaitToWriteAsync(busy.Token).ContinueOn(stream.Thread);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                await SendAsync(replies, id: 0, handler.GetStatus, cancellationToken).ContinueOn(stream.Thread);
            }
        }

        lastBytesAt = Stopwatch.GetTimestamp();     // the wait was no silence of the client
    }

    private async Task SendStatusChangesAsync(CancellationToken ended)
    {
        while (true)
        {
            var change = handler.NextStatus;
            await SendAsync(replies, id: 0, handler.GetStatus, ended).ContinueOn(stream.Thread);
            await change.WaitAsync(ended).ContinueOn(stream.Thread);
        }
    }

    private async Task AnswerAsync(Request request, int cost, CancellationToken ended)
    {
        try
        {
            if (request is not { Observe: null, Subscribe: null }) await ObserveAsync(request, cost, ended).ConfigureAwait(false);
            else Post(request, await handler.ExecuteAsync(request, client, ended).ConfigureAwait(false), cost);
        }
        catch (Exception failure)
        {
            OnFailure(failure);
        }
    }

    private async Task AnswerReadsAsync(List<(ulong Id, int Cost, Query Query)> reads, CancellationToken ended)
    {
        try
        {
            var answer = await handler.ReadAsync(reads.Count, client, ended).ConfigureAwait(false);
            foreach (var (id, cost, query) in reads) readReplies.Writer.TryWrite(new(id, cost, () => answer(query)));
        }
        catch (Exception failure)
        {
            OnFailure(failure);
        }
    }

    /// <summary>Ends the connection, unless it or an observation was cancelled. The client repeats its requests on another one.</summary>
    private void OnFailure(Exception failure)
    {
        if (failure is not OperationCanceledException) failed.TrySetException(failure);
    }

    private async Task ObserveAsync(Request request, int cost, CancellationToken ended)
    {
        var cancelled = new CancellationTokenSource();      // never disposed: a Cancel may arrive at any time
        long bytes = request.CalculateSize();
        if (observations.Count >= MaxObservations || bytes + observations.Sum(other => other.Value.Bytes) > MaxObservationMebibytes << 20
            || !observations.TryAdd(request.Id, (cancelled, bytes)))
        {
            Post(request, () => new()
            {
                Rejected = new()
                {
                    Cause = (int)RejectionCause.InvalidRequest,
                    Reason = $"a client may have {MaxObservations} observations and subscriptions, each with its own id, "
                        + $"and with {MaxObservationMebibytes} MiB of arguments in total",
                },
            }, cost);
            return;
        }

        try
        {
            using var link = ended.Register(cancelled.Cancel);
            if (request.Subscribe is not null)
            {
                await SendFeedAsync(request, cost, cancelled.Token).ConfigureAwait(false);
                return;
            }

            var createReply = await handler.ExecuteAsync(request, client, ended).ConfigureAwait(false);
            replies.Writer.TryWrite(new(request.Id, cost, static () => null));
            await SendChangesAsync(request.Id, createReply, cancelled.Token).ConfigureAwait(false);
        }
        finally
        {
            observations.TryRemove(new(request.Id, (cancelled, bytes)));
        }
    }

    private async Task SendFeedAsync(Request request, int cost, CancellationToken cancelled)
    {
        var id = request.Id;
        try
        {
            var output = new FeedOutput(turn => feedReplies.Writer.TryWrite(new(id, Cost: 0, turn)), states, FeedBuffer);
            using var sender = handler.Subscribe(request.Subscribe, client, output);
            subscriptions[id] = sender;
            replies.Writer.TryWrite(new(request.Id, cost, static () => null));
            sender.Grant(request.Subscribe.Credit);
            await new TaskCompletionSource().Task.WaitAsync(cancelled).ContinueOn(stream.Thread);
        }
        catch (RaftRequestException failure) when (failure.Outcome is RequestOutcome.Rejected(var cause, var reason))
        {
            Post(request, () => Rejections.CreateReply(cause, reason), cost);
        }
        finally
        {
            subscriptions.TryRemove(id, out _);
        }
    }

    private async Task SendChangesAsync(ulong id, Func<Reply> createReply, CancellationToken cancelled)
    {
        var (lastHash, hasEnded) = (System.Array.Empty<byte>(), false);      // not the value: each could fill a frame
        var pauseEnd = TimeSpan.Zero;
        while (true)
        {
            var (change, start) = (handler.NextState, Stopwatch.GetTimestamp());
            await SendAsync(observationReplies, id, CreateReplyIfChanged, cancelled).ContinueOn(stream.Thread);
            if (hasEnded) return;

            // Under load, an observation uses at most a fifth of the time for which it had to wait for the connection. Short pauses
            // are added up, because a timer takes at least a millisecond, for which a waiting lock would be idle.
            var (now, cost) = (Stopwatch.GetElapsedTime(0), Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            pauseEnd = Durations.Max(pauseEnd, now) + TimeSpan.FromMilliseconds(Math.Clamp(4 * cost, 0.25, 500));
            if (pauseEnd - now > MinObservationPause) await stream.Thread.Delay(pauseEnd - now, cancelled).ConfigureAwait(false);
            await change.WaitAsync(cancelled).ContinueOn(stream.Thread);    // unlike WhenAll, it leaves nothing behind when cancelled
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
    private static Task SendAsync(Channel<QueuedReply> queue, ulong id, Func<Reply?> createReply, CancellationToken cancellationToken)
    {
        var created = new TaskCompletionSource();
        queue.Writer.TryWrite(new(id, Cost: 0, () =>
        {
            var reply = createReply();
            created.SetResult();
            return reply;
        }));
        return created.Task.WaitAsync(cancellationToken);
    }

    private void Post(Request request, Func<Reply> createReply, int cost) =>
        (request.ReadStale is null ? replies : readReplies).Writer.TryWrite(new(request.Id, cost, createReply));

    private Reply? CreateReply(QueuedReply queued)
    {
        var reply = queued.Create();
        reply?.Id = queued.Id;
        for (var i = 0; i < queued.Cost; i++) permits.Reader.TryRead(out _);
        return reply;
    }

    /// <param name="Id">That of the request.</param>
    /// <param name="Cost">The permits that are released when the reply has been created.</param>
    /// <param name="Create">Returns null if there is nothing to send.</param>
    private readonly record struct QueuedReply(ulong Id, int Cost, Func<Reply?> Create);
}

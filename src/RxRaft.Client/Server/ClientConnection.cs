using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Security.Cryptography;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>The connection of one remote client, at a node. It limits the memory and the time that the client can use.</summary>
/// <remarks>
/// It runs on a <see cref="SocketThread"/>, which other clients may share. Reads, observations and feeds run the
/// application's code, so they run elsewhere. Each of the three has its own queue, and delays neither the others nor commands and pings.
/// The replies to commands are written where the node's own callers continue.
/// </remarks>
internal sealed class ClientConnection
{
    /// <summary>A request holds one permit, and one more for each <see cref="BytesPerPermit"/>, until its reply is created.</summary>
    private const int MaxPermits = 1_024, BytesPerPermit = 16 << 10;

    private const int MaxObservations = 4_096, MaxObservationMebibytes = 16;

    private static readonly TimeSpan MinObservationPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Half of the shortest <see cref="RemoteClientOptions.SilenceTimeout"/>.</summary>
    private static readonly TimeSpan BusyStatusInterval = TimeSpan.FromMilliseconds(50);

    private readonly MessageStream stream;
    private readonly ClientVersion client;
    private readonly IRequestHandler handler;
    private readonly ClientAdmission limits;
    private readonly Permits permits = new(MaxPermits);
    private readonly MessageQueue<QueuedReply> replies, commandReplies, readReplies, observationReplies, feedReplies;
    private readonly ConcurrentDictionary<ulong, (CancellationTokenSource Cancelled, long Bytes)> observations = new();
    private readonly ConcurrentDictionary<ulong, IFeedSender> subscriptions = new();        // each is also one of the observations
    private readonly StateEncoder states = new();
    private List<(ulong Id, int Cost, Query Query)> arrivedReads = [];
    private bool hasQueuedCommands;
    private long lastBytesAt = Stopwatch.GetTimestamp();
    private (long WriteCount, long Since) unanswered = (-1, 0);
    private Task progressStatus = Task.CompletedTask;

    private ClientConnection(MessageStream stream, ClientVersion client, IRequestHandler handler, ClientAdmission limits)
    {
        (this.stream, this.client, this.handler, this.limits) = (stream, client, handler, limits);
        replies = CreateQueue(stream.Thread.Post);
        commandReplies = CreateQueue(handler.QueueContinuation);
        readReplies = CreateQueue(RunSlowWriter);
        observationReplies = CreateQueue(RunSlowWriter);
        feedReplies = CreateQueue(RunSlowWriter);
    }

    private SendBuffer FeedBuffer => field ??= new();

    /// <summary>Serves a client until its connection or the node ends. Call it on the thread.</summary>
    public static async Task ServeAsync(
        Stream stream, SocketThread thread, ClientVersion client, IRequestHandler handler, ClientAdmission limits)
    {
        using var messages = new MessageStream(stream, thread);
        await new ClientConnection(messages, client, handler, limits).RunAsync().ConfigureAwait(false);
    }

    /// <remarks>Unlike the thread pool, the threads of observers work while the application blocks that pool.</remarks>
    private static void RunSlowWriter(IThreadPoolWorkItem writer) => ObserverThreads.Instance.Run(writer.Execute);

    private MessageQueue<QueuedReply> CreateQueue(Action<IThreadPoolWorkItem> runWriter) =>
        new(stream, Proto.Kind.ClientReply, CreateReply, runWriter);

    private Task RunAsync() => stream.RunLoopsAsync(
        [ReadRequestsAsync, WatchSilenceAsync, SendStatusChangesAsync, handler.Completion.WaitAsync], CancellationToken.None);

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
            try
            {
                while (stream.TryRead(Proto.Kind.ClientRequest, Request.Parser, limits.MaxFrameBytes) is var (request, bytes))
                {
                    if (TryControlObservation(request)) continue;

                    var cost = Math.Min(MaxPermits, 1 + bytes / BytesPerPermit);
                    if (!permits.TryTake(cost)) await WaitForPermitsAsync(cost, ended).ConfigureAwait(false);
                    hasQueuedCommands |= request.Command is not null;
                    if (request.Read is { } query) arrivedReads.Add((request.Id, cost, query));
                    else _ = AnswerAsync(request, cost, ended);
                }
            }
            finally
            {
                StartRequests(ended);       // also before a malformed frame, or its commands would wait for those of another client
            }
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

    /// <summary>Commands that have arrived together share one step. Reads share one linearizable read, which begins after them.</summary>
    private void StartRequests(CancellationToken ended)
    {
        if (hasQueuedCommands) handler.ProcessCommands();
        hasQueuedCommands = false;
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
    private async Task WaitForPermitsAsync(int cost, CancellationToken cancellationToken)
    {
        StartRequests(cancellationToken);       // they hold permits
        while (!permits.TryTake(cost))
        {
            using var busy = stream.Thread.StartTimeout(BusyStatusInterval, cancellationToken);
            try
            {
                await permits.WaitAsync(cost).WaitAsync(busy.Token).ContinueOn(stream.Thread);
                lastBytesAt = Stopwatch.GetTimestamp();     // the client takes its replies, so it is not silent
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
            if (request.Command is { } command)
                await handler.EnqueueAsync(command, client, new(commandReplies, request.Id, cost), ended).ConfigureAwait(false);
            else if (request is not { Observe: null, Subscribe: null }) await ObserveAsync(request, cost, ended).ConfigureAwait(false);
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
            foreach (var (id, cost, query) in reads) readReplies.Add(new(id, cost, () => answer(query)));
        }
        catch (Exception failure)
        {
            OnFailure(failure);
        }
    }

    /// <summary>Ends the connection, unless it or an observation was cancelled. The client repeats its requests on another one.</summary>
    private void OnFailure(Exception failure)
    {
        if (failure is not OperationCanceledException) stream.Fail(failure);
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
                    Cause = (int)(request.Subscribe is null ? RejectionCause.InvalidRequest : RejectionCause.TooManySubscribers),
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
            replies.Add(new(request.Id, cost, static () => null));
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
            var output = new FeedOutput(turn => feedReplies.Add(new(id, Cost: 0, turn)), states, FeedBuffer);
            using var sender = handler.Subscribe(request.Subscribe, client, output);
            subscriptions[id] = sender;
            replies.Add(new(request.Id, cost, static () => null));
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
    private static Task SendAsync(MessageQueue<QueuedReply> queue, ulong id, Func<Reply?> createReply, CancellationToken cancellationToken)
    {
        var created = new TaskCompletionSource();
        queue.Add(new(id, Cost: 0, () =>
        {
            var reply = createReply();
            created.SetResult();
            return reply;
        }));
        return created.Task.WaitAsync(cancellationToken);
    }

    private void Post(Request request, Func<Reply> createReply, int cost) =>
        (request.ReadStale is null ? replies : readReplies).Add(new(request.Id, cost, createReply));

    private Reply? CreateReply(QueuedReply queued)
    {
        var reply = queued.Create();
        reply?.Id = queued.Id;
        permits.Release(queued.Cost);
        return reply;
    }
}

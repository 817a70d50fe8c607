using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>The connection of one remote client, at a node. It reads requests as far as the client's <see cref="Credits"/> allow.</summary>
/// <remarks>
/// It runs on a loop that other clients may share. Reads, observations, feeds and renewals run the application's code, so they run on
/// workers. Each of the four has its own lane, and delays neither the others nor commands and pings. The replies to commands are written
/// on the node's reply thread.
/// </remarks>
internal sealed class ClientConnection : IDisposable
{
    private readonly Connection connection;
    private readonly ClientVersion client;
    private readonly ClientAccess access;
    private readonly IRequestHandler handler;
    private readonly TcpTransportOptions options;
    private readonly ReducerRunner<Credits, CreditInput, CreditEffect> credits;
    private readonly MessageLane<QueuedReply> replies, commandReplies, readReplies, renewalReplies;
    private readonly ClientSubscriptions subscriptions;
    private readonly WaitingRequests unanswered;
    private readonly CancellationDisposable ended = new();
    private readonly SingleAssignmentDisposable statusChanges = new();
    private (Request Request, int FrameBytes)? waitingRequest;
    private List<(ReplyTarget Target, Query Query)> arrivedReads = [];
    private RequestScope scopeOfReads;
    private bool hasQueuedCommands;

    /// <summary>Why the requests that have just arrived are refused. It is described and reported once for all of them.</summary>
    private string? refusal;

    // The writers of the lanes use these, too.
    private int creditsInUse;
    private bool awaitsCredits, isStatusQueued;

    private ClientConnection(
        Connection connection, ClientVersion client, ClientAccess access, IRequestHandler handler, TcpTransportOptions options)
    {
        unanswered = new(access.Share.Owner);
        (this.connection, this.client, this.access, this.handler, this.options) = (connection, client, access, handler, options);
        credits = new(Loop, Credits.Start(options.FrameTimeout, Loop.Time), () => new CreditInput.Tick(connection.Traffic), Interpret);
        replies = CreateLane(lane => Loop.Schedule(lane.Execute));
        commandReplies = CreateLane(handler.QueueContinuation);
        readReplies = CreateLane(RunOnWorker);
        renewalReplies = CreateLane(RunOnWorker);
        subscriptions = new(Loop, () => CreateLane(RunOnWorker), new(options.Network.Workers));
    }

    private IEventLoop Loop => connection.Loop;

    /// <summary>Serves a client until its connection or the node ends. Call it on the loop of the connection.</summary>
    public static void Serve(
        Connection connection, ClientVersion client, ClientAccess access, IRequestHandler handler, TcpTransportOptions options) =>
        new ClientConnection(connection, client, access, handler, options).Start();

    public void Dispose()
    {
        credits.Dispose();
        statusChanges.Dispose();
        subscriptions.Dispose();
        ended.Dispose();
        unanswered.Dispose();
    }

    private static bool IsLackOfRoom(RejectionCause cause) =>
        cause is RejectionCause.TooManySubscribers or RejectionCause.TooManyIdempotencyKeys or RejectionCause.TooManyStreams;

    private void Start()
    {
        connection.WhenClosed(_ => Dispose());
        statusChanges.Disposable = handler.StatusChanges.Subscribe(_ => SendStatus(), onCompleted: connection.Dispose);
        SendStatus();
        connection.StartReading(Loop, OnBytes);
    }

    private Action Interpret(CreditEffect effect) => effect switch
    {
        CreditEffect.SendStatus => () => SendStatus(),
        CreditEffect.ResumeReading => () => connection.StartReading(Loop, OnBytes),
        CreditEffect.TimeOut => () => connection.Close(new TimeoutException($"Nothing was read for {options.FrameTimeout}")),
    };

    private void OnBytes()
    {
        credits.Step(new CreditInput.BytesRead(connection.BatchesSent));
        try
        {
            while ((waitingRequest ??= TakeRequest()) is var (request, bytes))
            {
                var cost = Credits.GetCost(bytes);
                if (!Credits.Fits(cost, Volatile.Read(ref creditsInUse))) break;

                waitingRequest = null;
                Interlocked.Add(ref creditsInUse, cost);
                Accept(request, cost, bytes);
            }
        }
        finally
        {
            StartRequests();        // also before a malformed frame, or its commands would wait for those of another client
        }

        if (refusal is not null) access.OnLimitReached(refusal);
        refusal = null;
        if (waitingRequest is { } waiting) WaitForCredits(Credits.GetCost(waiting.FrameBytes));
        else connection.ReadMore();
    }

    /// <summary>Returns the next request that needs a reply, and executes those before it that need none.</summary>
    private (Request, int)? TakeRequest()
    {
        while (connection.Frames.TryTake(options.MaxFrameBytes, out var frame))
        {
            if (frame.Header.Kind != Proto.Kind.ClientRequest) continue;

            var request = Handshake.Parse(Request.Parser, frame.Message);
            if (request.HasCredit) subscriptions.Grant(request.Id, request.Credit);
            else if (request.Cancel is not null) subscriptions.Remove(request.Id);
            else if (request.Sync is not null) subscriptions.Sync(request.Id);
            else return (request, frame.Header.FrameLength);
        }

        return null;
    }

    private void Accept(Request request, int cost, int frameBytes)
    {
        RequestShare share = default;
        if (FindScope(request, In(replies)) is not { } scope) return;

        if (request is not { Command: null, Read: null, HasCall: false })
        {
            var needed = new RequestShare(scope.Handler.RequestLimit, WaitingRequests.GetAmount(frameBytes));
            if (!TryAdmit(needed, In(replies))) return;

            share = needed;
        }

        hasQueuedCommands |= request.Command is not null;
        if (request.Command is { } command)
            CloseOnFailure(scope.Handler.EnqueueAsync(command, scope, In(commandReplies), ended.Token));
        else if (request.Read is { } query) AddRead(scope, In(readReplies), query);
        else if (request.HasRenew) RenewOnWorker(scope, request, cost);
        else if (request is not { Observe: null, Subscribe: null }) subscriptions.Add(scope, request, In(replies));
        else CloseOnFailure(AnswerAsync(scope, request, In(request is { ReadStale: null, HasCall: false } ? replies : readReplies)));

        ReplyTarget In(MessageLane<QueuedReply> lane) => new(lane, request.Id, cost, share);
    }

    private bool TryAdmit(RequestShare share, ReplyTarget target)
    {
        if (unanswered.TryTake(share)) return true;

        var reason = refusal ??= $"{options.NodeId} is busy: {WaitingRequests.DescribeLimit(share.Limit)}";
        target.Send(() => new() { Retry = reason });
        return false;
    }

    /// <returns>Null if the request was rejected.</returns>
    private RequestScope? FindScope(Request request, ReplyTarget target)
    {
        if (request.Ping is not null) return new(handler, client, access);

        var name = request.StateMachine?.Name ?? StateMachineLevel.Main;
        var found = handler.GetHandler(name);
        if (found.Case is not IRequestHandler own)
        {
            target.Reject((RequestOutcome.Rejected)found);
            return null;
        }

        var isWrite = request is { Read: null, ReadStale: null, Observe: null, Subscribe: null, HasCall: false };
        if (access.Check(name, isWrite) is { } forbidden)
        {
            target.Reject(forbidden);
            return null;
        }

        var version = request.StateMachine is { } machine
            ? client with { MinFeatureLevel = machine.MinFeatureLevel, MaxFeatureLevel = machine.MaxFeatureLevel }
            : client;
        return new(own, version, access);
    }

    private void AddRead(RequestScope scope, ReplyTarget target, Query query)
    {
        if (scope != scopeOfReads && arrivedReads.Count > 0) StartRequests();
        scopeOfReads = scope;
        arrivedReads.Add((target, query));
    }

    /// <summary>Commands that have arrived together share one step. Reads share one linearizable read, which begins after them.</summary>
    private void StartRequests()
    {
        if (hasQueuedCommands) handler.ProcessCommands();
        hasQueuedCommands = false;
        if (arrivedReads.Count == 0) return;

        CloseOnFailure(AnswerReadsAsync(arrivedReads));
        arrivedReads = [];
    }

    private async Task AnswerAsync(RequestScope scope, Request request, ReplyTarget target) =>
        target.Send(await scope.Handler.ExecuteAsync(request, scope, ended.Token).ContinueInline());

    private void RenewOnWorker(RequestScope scope, Request request, int cost) =>
        options.Network.Workers.Run(() => CloseOnFailure(RenewAsync(scope, request, cost)));

    private async Task RenewAsync(RequestScope scope, Request request, int cost)
    {
        var createReply = await scope.Handler.ExecuteAsync(request, scope, ended.Token).ContinueInline();
        renewalReplies.AddAndWrite(new(request.Id, cost, createReply));
    }

    private async Task AnswerReadsAsync(List<(ReplyTarget Target, Query Query)> reads)
    {
        var answer = await scopeOfReads.Handler.ReadAsync(reads.Count, scopeOfReads.Client, ended.Token).ContinueInline();
        foreach (var (target, query) in reads) target.Send(() => answer(query));
    }

    /// <summary>The client then repeats its requests on another connection.</summary>
    private void CloseOnFailure(Task work)
    {
        if (work.IsCompletedSuccessfully) return;

        work.ContinueWith(
            failed => connection.Close(failed.Exception!.GetBaseException()), CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void WaitForCredits(int cost)
    {
        credits.Step(new CreditInput.Exhausted(cost));
        OnCreditsReturned();        // some may have returned just now
    }

    private void OnCreditsReturned()
    {
        if (waitingRequest is null) return;

        Interlocked.Exchange(ref awaitsCredits, true);
        credits.Step(new CreditInput.Returned(Volatile.Read(ref creditsInUse)));
    }

    /// <summary>Sends the status, unless one is still waiting to be created. For any thread.</summary>
    private void SendStatus()
    {
        if (Interlocked.Exchange(ref isStatusQueued, true)) return;

        replies.Add(new(Id: 0, Cost: 0, () =>
        {
            Interlocked.Exchange(ref isStatusQueued, false);
            return handler.GetStatus();
        }));
    }

    private MessageLane<QueuedReply> CreateLane(Action<Lane> runWriter) => new(connection, Proto.Kind.ClientReply, CreateReply, runWriter);

    private void RunOnWorker(Lane lane) => options.Network.Workers.Run(lane.Execute);

    private Reply? CreateReply(QueuedReply queued)
    {
        var reply = queued.Create();
        reply?.Id = queued.Id;
        if (reply?.Rejected is { } rejected && IsLackOfRoom((RejectionCause)rejected.Cause)) access.OnLimitReached(rejected.Reason);
        if (reply?.Rejected is { Cause: (int)RejectionCause.InvalidRequest } invalid) invalid.Reason += DescribeNewerClient();
        if (queued.Share.Amount > 0) unanswered.Return(queued.Share);
        if (queued.Cost > 0) ReturnCredits(queued.Cost);
        return reply;
    }

    /// <summary>Names both versions if the client's RxRaft is newer, because that may be why a request cannot be read.</summary>
    private string DescribeNewerClient()
    {
        var release = LibraryLevels.ParseRelease(client.LibraryVersion);
        return LibraryRelease.IsNewer(release)
            ? $". The client has RxRaft {release}, but {options.NodeId} has {LibraryRelease.Own}: upgrade the nodes first"
            : "";
    }

    private void ReturnCredits(int count)
    {
        Interlocked.Add(ref creditsInUse, -count);
        if (Interlocked.Exchange(ref awaitsCredits, false)) Loop.Schedule(OnCreditsReturned);
    }
}

using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using Microsoft.Reactive.Testing;
using RxRaft.Links;
using RxRaft.Testing;
using RxRaft.Wire;
using static RxRaft.Client.ServingCluster;

namespace RxRaft.Client;

/// <summary>The limits of one connection at a node whose replies the test controls, in virtual time.</summary>
public sealed class ClientConnectionTests : IDisposable
{
    private const int MaxPendingRequests = 1_088;

    private readonly FakeHandler node;
    private readonly ConcurrentQueue<Reply> replies = new();
    private readonly SharedLimit requests;
    private readonly List<string> reportedLimits = [];
    private readonly TestScheduler time = new();
    private readonly SocketProcess process;
    private readonly IEventLoop loop;
    private readonly Connection clientSide, nodeSide;
    private readonly NodeConnection client;
    private Exception? endAtClient, endAtNode;

    public ClientConnectionTests()
    {
        process = new SimulatedSockets(time, seed: 1).StartProcess(IPAddress.Loopback);
        loop = process.StartLoop("test", _ => { });
        node = new(process) { Named = new(process) };
        requests = node.RequestLimit;
        using var listener = process.Listen(new(process.Host, 0), backlog: 1);
        clientSide = new(process.Connect(listener.LocalEndPoint, loop, () => { }, failure => throw failure), loop);
        Run(1_000);
        nodeSide = new(listener.Accept()!, loop);
        clientSide.WhenClosed(reason => endAtClient = reason);
        nodeSide.WhenClosed(reason => endAtNode = reason);
        client = new(clientSide, new() { MaxFrameBytes = 4 << 20 });
    }

    public void Dispose()
    {
        client.Dispose();
        clientSide.Dispose();
        nodeSide.Dispose();
    }

    [Theory]
    [InlineData("the client 'shop'", true, 0), InlineData("the client 'shop'", false, 0), InlineData("the client 'import'", true, 819)]
    public void Name_that_fills_the_queues_leaves_a_tenth_to_each_other_name(string owner, bool sendsCommands, int admitted)
    {
        Assert.True(requests.TryTake(new(owner, requests.Limit)));      // by its other connections
        Connect();

        Send(1_000, sendsCommands ? new() { Command = new() } : new() { Read = new() });
        Send(1, new() { Renew = ByteString.Empty });
        Run(100);

        Assert.Equal(admitted, node.RequestCount);
        Assert.Equal(1_000 - admitted, replies.Count(reply => reply.Retry.Contains($"belongs to {owner}", StringComparison.Ordinal)));
        Assert.Single(replies, reply => reply.Value is not null);
        Assert.Contains(owner, reportedLimits[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Waiting_requests_count_by_their_size_until_their_reply_or_the_end_of_the_connection(bool isAnswered)
    {
        Connect();
        Send(10, new() { Command = new() { Command_ = ByteString.CopyFrom(new byte[9 << 10]) } });
        Send(5, new() { Read = new() });
        Run(100);
        Assert.Equal(35, requests.GetAmount("the client 'shop'"));

        if (isAnswered) node.AnswerPendingRequests();
        else nodeSide.Dispose();
        Run(100);

        Assert.Equal(0, requests.GetAmount("the client 'shop'"));
        Assert.Empty(reportedLimits);
    }

    [Fact]
    public void State_machine_at_its_limit_does_not_refuse_the_commands_of_another()
    {
        Assert.True(requests.TryTake(new("the client 'shop'", requests.Limit)));
        Connect();

        Send(1, new() { Command = new() });
        Send(1, new() { Command = new(), StateMachine = new() { Name = "locks" } });
        Run(100);

        Assert.Equal((0, 1), (node.RequestCount, node.Named!.RequestCount));
        Assert.Equal(1, node.Named.RequestLimit.GetAmount("the client 'shop'"));
    }

    [Fact]
    public void Clients_beyond_the_limit_of_waiting_requests_only_wait_and_the_node_reports_it()
    {
        var cluster = new VirtualServingCluster(count: 3);
        var clients = Enumerable.Range(0, 10).Select(_ => cluster.Connect()).ToList();
        foreach (var one in clients) cluster.Run(one.ProposeAsync(Put("warm", 0)));

        var single = clients.Skip(1).SelectMany(one => Enumerable.Range(0, 1_000).Select(n => one.ProposeAsync(Put("any", n)))).ToList();
        var ordered = clients[0].ProposeInOrder(Enumerable.Range(1, 500).Select(n => Put("ordered", n)).ToAsyncEnumerable()).ToListAsync();
        cluster.Run(Task.WhenAll(single));

        Assert.Equal(Enumerable.Range(1, 499).Select(n => Some($"{n}")), cluster.Run(ordered.AsTask()).Skip(1));
        Assert.Contains(cluster.Members.Single(one => one.IsLeader).Node.Status.Alarms, one => one.Kind == AlarmKind.ClientLimitReached);

        static KeyValueCommand Put(string key, int value) => new KeyValueCommand.Put(key, $"{value}");
    }

    [Fact]
    public void Node_with_too_many_requests_stops_reading_but_is_not_silent()
    {
        client.Start(silenceTimeout: TimeSpan.FromSeconds(0.1), () => LinkUrgency.Urgent, _ => { });
        Serve(TimeSpan.FromHours(1));
        Flood(MaxPendingRequests, new() { Read = new() });
        for (var round = 1; round <= 4; round++)        // the client stays ahead of the node, so every credit is used again and again
        {
            Flood(MaxPendingRequests, round % 2 == 0 ? new() { Read = new() } : new() { Command = new() });
            RunUntil(() => node.RequestCount >= round * MaxPendingRequests);

            Run(1_000);
            Assert.Null(endAtClient);
            Assert.Equal(round * MaxPendingRequests, node.RequestCount);
            node.AnswerPendingRequests();
        }

        node.MayAnswer.SetResult();
        RunUntil(() => node.ValueCount == 5 * MaxPendingRequests);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    public void Renewal_is_answered_while_more_commands_wait_than_the_node_reads(int commandBytes)
    {
        Connect();
        Send(2 * MaxPendingRequests, new() { Command = new() { Command_ = ByteString.CopyFrom(new byte[commandBytes]) } });
        RunUntil(() => node.RequestCount >= Credits.Window / 2);

        Send(1, new() { Renew = ByteString.Empty });

        RunUntil(() => !replies.IsEmpty);
    }

    [Fact]
    public void Read_does_not_wait_for_all_earlier_commands()
    {
        Connect();
        Send(5 * Credits.Window, new() { Command = new() { Session = new() { Id = 1 } } });
        Send(1, new() { Read = new() });
        RunUntil(() => node.RequestCount == Credits.Window);

        node.AnswerPendingRequests();

        RunUntil(() => !node.ReadCounts.IsEmpty);
    }

    [Fact]
    public void Abandoned_request_keeps_its_credit_until_its_reply()
    {
        Connect();
        SendAndAbandonWindow();

        Send(1, new() { Read = new() });
        Run(1_000);
        Assert.Empty(node.ReadCounts);
        node.AnswerPendingRequests();

        RunUntil(() => !node.ReadCounts.IsEmpty);
    }

    [Fact]
    public void Abandoned_requests_that_never_get_a_reply_do_not_block_the_client_for_ever()
    {
        client.Start(TimeSpan.FromSeconds(2), () => LinkUrgency.Urgent, _ => { });
        Serve(TimeSpan.FromHours(1));
        SendAndAbandonWindow();

        Send(1, new() { Read = new() });
        Run(35_000);

        Assert.Single(node.ReadCounts);
    }

    [Fact]
    public void Steady_requests_do_not_postpone_the_silence_timeout()
    {
        client.Start(TimeSpan.FromSeconds(0.4), () => LinkUrgency.Urgent, _ => { });
        loop.Repeat(TimeSpan.FromMilliseconds(5), () => Send(1, new() { Command = new() }));

        Run(399);
        Assert.Null(endAtClient);
        Run(2);
        Assert.IsType<TimeoutException>(endAtClient);
    }

    [Fact]
    public void Commands_that_arrive_together_are_passed_to_the_node_together()
    {
        Send(5, new() { Command = new() });
        Connect();
        node.MayAnswer.SetResult();
        RunUntil(() => replies.Count == 5 && node.ProcessCount > 0);

        Assert.Equal(1, node.ProcessCount);
    }

    [Fact]
    public void Reads_share_a_linearizable_read_only_if_they_arrive_before_it_begins()
    {
        Send(5, new() { Read = new() });
        Connect();
        RunUntil(() => node.RequestCount == 5);
        Send(1, new() { Read = new() });
        RunUntil(() => node.RequestCount == 6);
        node.MayAnswer.SetResult();
        RunUntil(() => replies.Count == 6);

        Assert.Equal([5, 1], node.ReadCounts);
    }

    [Fact]
    public void Each_request_is_overdue_after_its_own_deadline_whatever_their_order()
    {
        var (start, ended) = (loop.Time, new List<(int Delay, double At)>());
        foreach (var delay in new[] { 3_600_000, 60, 20, 90 })
        {
            var (id, deadline) = (client.CreateId(), start + TimeSpan.FromMilliseconds(delay));
            client.Send(id, new() { Read = new() }, new DeadlineReceiver(new(deadline), () =>
            {
                if (client.Remove(id)) ended.Add((delay, (loop.Time - start).TotalMilliseconds));
            }));
        }

        Run(1_000);

        Assert.Equal([(20, 20), (60, 60), (90, 90)], ended);
    }

    [Fact]
    public void Connection_that_is_closed_while_the_node_does_not_read_ends()
    {
        Connect();
        Flood(MaxPendingRequests + 1, new() { Read = new() });
        RunUntil(() => node.RequestCount == MaxPendingRequests);

        client.Dispose();
        Run(101);       // the first status causes a reset, and the second one fails

        Assert.IsType<IOException>(endAtNode);
    }

    [Fact]
    public void Client_that_reads_nothing_causes_few_replies_and_is_disconnected()
    {
        node.ValueBytes = 1 << 20;
        node.MayAnswer.SetResult();
        Flood(2 * MaxPendingRequests, new() { Read = new() });

        Serve(TimeSpan.FromSeconds(0.3));
        Run(351);

        Assert.IsType<TimeoutException>(endAtNode);
        Assert.Equal(1, node.ValueCount);
    }

    [Fact]
    public void Arguments_of_all_observations_are_limited_in_size()
    {
        var observe = new Request { Observe = new() { Argument = ByteString.CopyFrom(new byte[3 << 20]) } };
        node.MayAnswer.SetResult();
        Connect();

        Send(6, observe);
        RunUntil(() => replies.Any(reply => reply.Id == 6));

        Assert.Contains("16 MiB", Assert.Single(replies, reply => reply.Rejected is not null).Rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Reply_does_not_wait_for_a_series_of_slow_queries()
    {
        var (writers, writtenBefore) = (new Queue<IThreadPoolWorkItem>(), new long[2]);
        var queue = new MessageLane<int>(nodeSide, Proto.Kind.ClientReply, number =>
        {
            writtenBefore[number] = nodeSide.Socket.BytesSent;
            Run(50);
            return new Reply { Id = 1 };
        }, writers.Enqueue);

        queue.Add(0);
        queue.Add(1);
        while (writers.TryDequeue(out var writer)) writer.Execute();

        Assert.NotEqual(0, writtenBefore[1]);
    }

    [Fact]
    public void Reply_to_a_command_does_not_wait_for_the_end_of_many_large_replies()
    {
        const int Reads = 200;
        node.ValueBytes = 1 << 20;
        node.MayAnswer.SetResult();
        Serve(TimeSpan.FromHours(1));
        Send(Reads, new() { Read = new() });
        RunUntil(() => node.ValueCount > 0);

        int? readsBefore = null;
        client.Send(new() { Command = new() }, _ => readsBefore = replies.Count, out _);
        RunUntil(() => node.RequestCount > Reads);
        client.Start(TimeSpan.FromHours(1), () => LinkUrgency.Urgent, _ => { });
        RunUntil(() => readsBefore is not null);

        Assert.Equal(1, readsBefore);
    }

    [Fact]
    public async Task Query_that_blocks_a_real_thread_delays_no_other_reply()
    {
        await using var cluster = new ServingCluster(1);
        using var work = new BlockingWork();
        var query = new RaftQuery<StringMap, int>("blocking", store =>
        {
            work.Run();
            return store.Count;
        });
        cluster.Start(new(1), new ServingCluster.QueriedStore(query));
        var remote = cluster.Connect();
        var read = remote.ReadAsync(query);
        work.WaitUntilStarted();

        await remote.ProposeAsync(new KeyValueCommand.Put("x", "1"));

        Assert.False(work.HasCompleted);
        work.Release();
        await read;
    }

    private void Run(int milliseconds) => time.AdvanceBy(milliseconds * TimeSpan.TicksPerMillisecond);

    private void RunUntil(Func<bool> condition)
    {
        for (var i = 0; i < 1_000 && !condition(); i++) Run(1);
        Assert.True(condition());
    }

    private void Serve(TimeSpan frameTimeout) => ClientConnection.Serve(
        nodeSide, ClientVersion.Unknown, new("shop", permissions: null, new(default), _ => { }) { OnLimitReached = reportedLimits.Add },
        node, new(Name, new(1), new(process.Host, 0)) { FrameTimeout = frameTimeout, Network = process });

    private void Connect()
    {
        client.Start(TimeSpan.FromHours(1), () => LinkUrgency.Urgent, _ => { });
        Serve(TimeSpan.FromHours(1));
    }

    private void Send(int count, Request request)
    {
        for (var i = 0; i < count; i++) client.Send(request, replies.Enqueue, out _);
    }

    /// <summary>Writes requests like a client that ignores the credits.</summary>
    private void Flood(int count, Request request)
    {
        var frames = new ByteWriter();
        for (var i = 0; i < count; i++)
        {
            request.Id = client.CreateId();
            MessageWriter.WritePlainMessage(Proto.Kind.ClientRequest, request, frames);
        }

        clientSide.WriteControl(frames.WrittenMemory);
    }

    /// <summary>Uses all credits for commands, and stops waiting for their replies.</summary>
    private void SendAndAbandonWindow()
    {
        var request = new Request { Command = new() };
        var commands = Enumerable.Repeat(request, Credits.Window).Select(command => client.Send(command, replies.Enqueue, out _)).ToList();
        RunUntil(() => node.RequestCount == Credits.Window);
        commands.ForEach(command => command.Dispose());
    }

    private sealed class DeadlineReceiver(Deadline deadline, Action onOverdue) : IReplyReceiver
    {
        public Deadline Deadline => deadline;

        public void OnReply(Reply reply) { }

        public void OnOverdue() => onOverdue();
    }

    private sealed class FakeHandler(INetwork network) : IRequestHandler
    {
        public TaskCompletionSource MayAnswer { get; private set; } = new();

        public SharedLimit RequestLimit { get; } = WaitingRequests.CreateLimit(Limits.Default);

        public FakeHandler? Named { get; init; }

        public int ValueCount { get; private set; }

        /// <summary>For each linearizable read, the number of requests that share it.</summary>
        public ConcurrentQueue<int> ReadCounts { get; } = new();

        public int ValueBytes { get; set; } = 100;

        /// <summary>Without pings.</summary>
        public int RequestCount { get; private set; }

        /// <summary>How often the queued commands were passed to the node.</summary>
        public int ProcessCount { get; private set; }

        public IObservable<Unit> StatusChanges => Observable.Never<Unit>();

        public LanguageExt.Either<RequestOutcome.Rejected, IDisposable> Observe(
            Wire.Query query, ClientVersion client, ValueOutput output) =>
            LanguageExt.Prelude.Right(System.Reactive.Disposables.Disposable.Empty);

        /// <summary>Later requests wait again.</summary>
        public void AnswerPendingRequests()
        {
            var pending = MayAnswer;
            MayAnswer = new();
            pending.SetResult();
        }

        public LanguageExt.Either<RequestOutcome.Rejected, IFeedSender> Subscribe(
            Wire.Subscription request, ClientVersion client, FeedOutput output) =>
            throw new NotSupportedException();

        public RequestOutcome.Rejected? FindRejection(ClientVersion client) => null;

        public LanguageExt.Either<RequestOutcome.Rejected, IRequestHandler> GetHandler(string name) =>
            name == StateMachineLevel.Main ? this : Named!;

        public Reply GetStatus() => new() { Status = new() };

        public async Task<Func<Reply>> ExecuteAsync(Request request, RequestScope scope, CancellationToken cancellationToken) =>
            request.Ping is not null ? GetStatus
            : request.HasRenew ? () => new() { Value = new() }
            : await AnswerAsync(count: 1, cancellationToken).ContinueInline();

        public async Task EnqueueAsync(Command command, RequestScope scope, ReplyTarget target, CancellationToken cancellationToken) =>
            target.Send(await AnswerAsync(count: 1, cancellationToken).ContinueInline());

        public void ProcessCommands() => ProcessCount++;

        public void QueueContinuation(IThreadPoolWorkItem work) => network.RunContinuation(work);

        public async Task<Func<Wire.Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken)
        {
            ReadCounts.Enqueue(count);
            var createReply = await AnswerAsync(count, cancellationToken).ContinueInline();
            return _ => createReply();
        }

        private async Task<Func<Reply>> AnswerAsync(int count, CancellationToken cancellationToken)
        {
            RequestCount += count;
            await MayAnswer.Task.WaitAsync(cancellationToken).ContinueInline();
            return () =>
            {
                var value = new byte[ValueBytes];
                ValueCount++;
                return new() { Value = new() { Value_ = UnsafeByteOperations.UnsafeWrap(value) } };
            };
        }
    }
}

using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Client.Wire;
using static RxRaft.Client.ServingCluster;

namespace RxRaft.Client;

/// <summary>The limits of one connection at a node whose replies the test controls.</summary>
public sealed class ClientConnectionTests : IDisposable
{
    private const int MaxPendingRequests = 1_024;

    private readonly FakeHandler node = new();
    private readonly ConcurrentQueue<Reply> replies = new();
    private readonly SocketThread thread = new("test");
    private readonly PolledStream clientSide, nodeSide;
    private readonly NodeConnection client;
    private int statusCount;

    public ClientConnectionTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);
        (clientSide, nodeSide) = (new(socket), new(listener.AcceptSocket()));
        clientSide.Attach(thread);
        nodeSide.Attach(thread);
        client = new(socket, new(clientSide, thread), new() { MaxFrameBytes = 4 << 20 });
    }

    public void Dispose()
    {
        nodeSide.Socket.Dispose();
        thread.Post(client.Dispose);
        thread.Dispose();
    }

    [Fact]
    public async Task Node_with_too_many_requests_stops_reading_but_is_not_silent()
    {
        _ = Connect();
        Send(MaxPendingRequests, new() { Read = new() });
        for (var round = 1; round <= 4; round++)        // the client stays ahead of the node, so every permit is used again and again
        {
            Send(MaxPendingRequests, round % 2 == 0 ? new() { Read = new() } : new() { Command = new() });
            await WaitUntil(() => node.RequestCount >= round * MaxPendingRequests);

            var before = statusCount;
            await WaitUntil(() => statusCount > before + 2);
            Assert.Equal(round * MaxPendingRequests, node.RequestCount);
            node.AnswerPendingRequests();
        }

        node.MayAnswer.SetResult();
        await WaitUntil(() => replies.Count == 5 * MaxPendingRequests);
    }

    [Fact]
    public async Task Steady_requests_do_not_postpone_the_silence_timeout()
    {
        var running = thread.Run(() => client.RunAsync(TimeSpan.FromSeconds(0.4), _ => { }, CancellationToken.None));

        await WaitUntil(() =>
        {
            Send(1, new() { Command = new() });
            return running.IsCompleted;
        });

        await Assert.ThrowsAsync<TimeoutException>(() => running);
    }

    [Fact]
    public async Task Commands_that_arrive_together_are_passed_to_the_node_together()
    {
        Send(5, new() { Command = new() });
        await thread.Run(() => Task.CompletedTask);     // behind the write
        _ = Connect();
        node.MayAnswer.SetResult();
        await WaitUntil(() => replies.Count == 5 && node.ProcessCount > 0);

        Assert.Equal(1, node.ProcessCount);
    }

    [Fact]
    public async Task Single_request_is_written_without_the_thread_of_the_connection()
    {
        using var release = new ManualResetEventSlim();
        thread.Post(release.Wait);

        client.Send(client.CreateId(), new() { Command = new() }, new DeadlineReceiver(RequestTimeouts.Never, () => { }));

        await WaitUntil(() => nodeSide.Socket.Available > 0);
        release.Set();
        await thread.Run(() => Task.CompletedTask);
    }

    [Fact]
    public async Task Command_before_a_malformed_frame_is_passed_to_the_node()
    {
        var frames = new SendBuffer();
        MessageWriter.WritePlainMessage(Proto.Kind.ClientRequest, new Request { Id = 1, Command = new() }, frames);
        new FrameHeader(Proto.Kind.ClientRequest, MessageLength: int.MaxValue, 0).Write(frames.GetSpan(FrameHeader.HeaderLength));
        frames.Advance(FrameHeader.HeaderLength);
        await clientSide.WriteAsync(frames.WrittenMemory);

        await Assert.ThrowsAsync<InvalidFrameException>(() => Serve(TimeSpan.FromHours(1)));

        Assert.Equal(1, node.ProcessCount);
    }

    [Fact]
    public void Wait_for_permits_ends_only_when_some_are_released()
    {
        var permits = new Permits(count: 2);
        Assert.True(permits.TryTake(2));
        var wait = permits.WaitAsync(1);

        permits.Release(0);
        Assert.False(wait.IsCompleted);

        permits.Release(1);
        Assert.True(wait.IsCompleted && !permits.TryTake(2) && permits.TryTake(1));
    }

    [Fact]
    public async Task Reads_share_a_linearizable_read_only_if_they_arrive_before_it_begins()
    {
        Send(5, new() { Read = new() });
        _ = Connect();
        await WaitUntil(() => node.RequestCount == 5);
        Send(1, new() { Read = new() });
        await WaitUntil(() => node.RequestCount == 6);
        node.MayAnswer.SetResult();
        await WaitUntil(() => replies.Count == 6);

        Assert.Equal([5, 1], node.ReadCounts);
    }

    [Fact]
    public async Task Each_request_is_overdue_after_its_own_deadline_whatever_their_order()
    {
        var (start, ended) = (Environment.TickCount64, new ConcurrentQueue<(long Deadline, long At)>());
        foreach (var delay in new[] { 3_600_000, 60, 20, 90 })
        {
            var (id, deadline) = (client.CreateId(), start + delay);
            client.Send(id, new() { Read = new() }, new DeadlineReceiver(deadline, () =>
            {
                if (client.Remove(id)) ended.Enqueue((deadline, Environment.TickCount64));
            }));
        }

        await WaitUntil(() => ended.Count == 3);

        Assert.All(ended, request => Assert.InRange(request.At, request.Deadline, long.MaxValue));
    }

    [Fact]
    public async Task Connection_that_is_closed_while_the_node_does_not_read_ends()
    {
        var served = Connect();
        Send(MaxPendingRequests + 1, new() { Read = new() });
        await WaitUntil(() => node.RequestCount == MaxPendingRequests && statusCount > 0);

        nodeSide.Socket.Shutdown(SocketShutdown.Send);

        await Assert.ThrowsAsync<IOException>(() => served.WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Client_that_reads_nothing_causes_few_replies_and_is_disconnected()
    {
        node.ValueBytes = 1 << 20;
        node.MayAnswer.SetResult();
        var requests = new SendBuffer();
        for (var id = 1ul; id <= 2 * MaxPendingRequests; id++)
            MessageWriter.WritePlainMessage(Proto.Kind.ClientRequest, new Request { Id = id, Read = new() }, requests);
        await clientSide.WriteAsync(requests.WrittenMemory);
        using var limit = new CancellationTokenSource(MaxWait);

        await Assert.ThrowsAsync<TimeoutException>(() => Serve(TimeSpan.FromSeconds(0.3)).WaitAsync(limit.Token));

        Assert.InRange(node.Values.Count, 0, 100);
    }

    [Fact]
    public async Task Observations_do_not_keep_their_last_values_in_memory()
    {
        node.MayAnswer.SetResult();
        _ = Connect();
        Send(20, new() { Observe = new() });
        await WaitUntil(() => replies.Count == 20);

        GC.Collect();

        Assert.InRange(node.Values.Count(value => value.IsAlive), 0, 2);
    }

    [Fact]
    public async Task Arguments_of_all_observations_are_limited_in_size()
    {
        var observe = new Request { Observe = new() { Argument = ByteString.CopyFrom(new byte[3 << 20]) } };
        node.MayAnswer.SetResult();
        _ = Connect();

        Send(6, observe);
        await WaitUntil(() => replies.Count == 6);

        Assert.Contains("16 MiB", Assert.Single(replies, reply => reply.Rejected is not null).Rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Reply_does_not_wait_for_a_series_of_slow_queries()
    {
        using var output = new MemoryStream();
        using var messages = new MessageStream(output, thread);
        var (writers, writtenBefore) = (new Queue<IThreadPoolWorkItem>(), new long[2]);
        var queue = new MessageQueue<int>(messages, Proto.Kind.ClientReply, number =>
        {
            writtenBefore[number] = output.Length;
            SpinWait.SpinUntil(() => false, TimeSpan.FromMilliseconds(50));
            return new Reply { Id = 1 };
        }, writers.Enqueue);

        queue.Add(0);
        queue.Add(1);
        while (writers.TryDequeue(out var writer)) writer.Execute();

        Assert.NotEqual(0, writtenBefore[1]);
    }

    [Fact]
    public async Task Reply_to_a_command_does_not_wait_for_the_end_of_many_large_replies()
    {
        const int Reads = 200;
        node.ValueBytes = 1 << 20;
        node.MayAnswer.SetResult();
        _ = Serve(TimeSpan.FromHours(1));
        Send(Reads, new() { Read = new() });
        await WaitUntil(() => !node.Values.IsEmpty);

        var readsBefore = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        client.Send(new() { Command = new() }, _ => readsBefore.SetResult(replies.Count));
        await WaitUntil(() => node.RequestCount > Reads);
        _ = thread.Run(() => client.RunAsync(TimeSpan.FromHours(1), _ => { }, CancellationToken.None));

        Assert.InRange(await readsBefore.Task, 0, Reads - 1);
    }

    [Fact]
    public async Task Query_that_blocks_delays_neither_the_thread_nor_other_replies()
    {
        using var query = new BlockingWork();
        node.OnQuery = query.Run;
        node.MayAnswer.SetResult();
        _ = Connect();
        Send(1, new() { Read = new() });
        query.WaitUntilStarted();

        node.OnQuery = null;
        Send(1, new() { Command = new() });

        await WaitUntil(() => replies.Count == 1);
        Assert.False(query.HasCompleted);
    }

    private Task Serve(TimeSpan frameTimeout) => thread.Run(() => ClientConnection.ServeAsync(
        nodeSide, thread, ClientVersion.Unknown, node,
        new(new(Name, new(1), new(IPAddress.Loopback, 0)) { FrameTimeout = frameTimeout })));

    /// <returns>Completes when the node no longer serves the client.</returns>
    private Task Connect()
    {
        _ = thread.Run(() => client.RunAsync(TimeSpan.FromHours(1), _ => Interlocked.Increment(ref statusCount), CancellationToken.None));
        return Serve(TimeSpan.FromHours(1));
    }

    private void Send(int count, Request request)
    {
        for (var i = 0; i < count; i++) client.Send(request, replies.Enqueue);
    }

    private sealed class DeadlineReceiver(long deadline, Action onOverdue) : IReplyReceiver
    {
        public long Deadline => deadline;

        public void OnReply(Reply reply) { }

        public void OnOverdue() => onOverdue();
    }

    private sealed class FakeHandler : IRequestHandler
    {
        private readonly Task never = new TaskCompletionSource().Task;
        private int requestCount, processCount;

        public TaskCompletionSource MayAnswer { get; private set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<WeakReference> Values { get; } = new();

        /// <summary>For each linearizable read, the number of requests that share it.</summary>
        public ConcurrentQueue<int> ReadCounts { get; } = new();

        public Action? OnQuery { get; set; }

        public int ValueBytes { get; set; } = 100;

        /// <summary>Without pings.</summary>
        public int RequestCount => Volatile.Read(ref requestCount);

        /// <summary>How often the queued commands were passed to the node.</summary>
        public int ProcessCount => Volatile.Read(ref processCount);

        public Task Completion => never;

        public Task NextStatus => never;

        public Task NextState => never;

        /// <summary>Later requests wait again.</summary>
        public void AnswerPendingRequests()
        {
            var pending = MayAnswer;
            MayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
            pending.SetResult();
        }

        public IFeedSender Subscribe(Subscription request, ClientVersion client, FeedOutput output) => throw new NotSupportedException();

        public Reply GetStatus() => new() { Status = new() };

        public async Task<Func<Reply>> ExecuteAsync(Request request, ClientVersion client, CancellationToken cancellationToken) =>
            request.Ping is not null ? GetStatus : await AnswerAsync(count: 1, cancellationToken).ConfigureAwait(false);

        public async Task EnqueueAsync(Command command, ClientVersion client, ReplyTarget target, CancellationToken cancellationToken) =>
            target.Send(await AnswerAsync(count: 1, cancellationToken).ConfigureAwait(false));

        public void ProcessCommands() => Interlocked.Increment(ref processCount);

        public void QueueContinuation(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

        public async Task<Func<Wire.Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken)
        {
            ReadCounts.Enqueue(count);
            var createReply = await AnswerAsync(count, cancellationToken).ConfigureAwait(false);
            return _ => createReply();
        }

        private async Task<Func<Reply>> AnswerAsync(int count, CancellationToken cancellationToken)
        {
            var mayAnswer = MayAnswer.Task;     // the test may replace it as soon as it sees the count
            Interlocked.Add(ref requestCount, count);
            await mayAnswer.WaitAsync(cancellationToken).ConfigureAwait(false);
            return () =>
            {
                OnQuery?.Invoke();
                var value = new byte[ValueBytes];
                Values.Enqueue(new(value));
                return new() { Value = new() { Value_ = UnsafeByteOperations.UnsafeWrap(value) } };
            };
        }
    }
}

using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The threads on which callers continue, and a node on a scheduler of its user.</summary>
public sealed class NodeThreadOptionsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Callers_do_not_continue_on_threads_of_the_node()
    {
        var continuations = await ObserveContinuations();

        Assert.DoesNotContain(continuations, thread => thread.Name is "raft S1" or "raft S1 state machine");
    }

    /// <remarks>The node runs on a real scheduler that belongs to the test.</remarks>
    [Fact]
    public async Task Leader_work_that_blocks_its_thread_does_not_delay_the_end_of_the_lease()
    {
        var configuration = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(configuration);
        using var scheduler = new EventLoopScheduler();
        var node = RaftNode.Start(new()
        {
            Id = new NodeId(1),
            InitialConfiguration = configuration,
            Transport = network.Connect(new NodeId(1)),
            Storage = TestStorage.CreateFounded(new(1), configuration, NodeHarness.SeededSettings),
            Protocol = NodeHarness.SeededSettings,
            Scheduler = scheduler,
        });
        using var peer = network.Connect(new NodeId(2)).Received.SelectMany(messages => messages)
            .Subscribe(input => SendPositiveReply(network, input.Message));
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var call = node.RunWhileLeaderAsync((_, leadershipLost) =>
        {
            using var released = new ManualResetEventSlim();
            using var registration = leadershipLost.Register(released.Set);
            peer.Dispose();                                         // from now on no other node answers
            released.Wait(Timeout, CancellationToken.None);
            if (leadershipLost.IsCancellationRequested) cancelled.SetResult();
            return Task.CompletedTask;
        });

        await cancelled.Task.WaitAsync(Timeout);
        await node.Role.FirstAsync(role => role is not NodeRole.Leader).Timeout(Timeout);
        await node.DisposeAsync();
        await call;
        await Observable.Return(1, scheduler);                      // the node has not stopped the scheduler
    }

    private static void SendPositiveReply(InMemoryNetwork network, RaftMessage message)
    {
        RaftMessage? reply = message switch
        {
            RaftMessage.PreVote request => new RaftMessage.PreVoteReply(request.Term, request.Round, VoteGranted: true),
            RaftMessage.RequestVote request => new RaftMessage.RequestVoteReply(request.Term, VoteGranted: true),
            RaftMessage.AppendEntries request => new RaftMessage.AppendEntriesReply(
                request.Term, request.Round, new AppendResult.Success(request.LastIndex)),
            _ => null,
        };
        var sender = FoundedCluster.GetInfo(new(2), NodeHarness.SeededSettings);
        if (reply is not null) network.Connect(new NodeId(2)).Send(new NodeId(1), reply with { Sender = sender });
    }

    /// <returns>The threads on which a caller has continued.</returns>
    private static async Task<Seq<Thread>> ObserveContinuations()
    {
        var (nodeId, configuration) = (new NodeId(1), ClusterConfiguration.Of(1));
        await using var node = new PlainNode<Arr<string>, string, int>(RaftNode.Start(new()
        {
            Id = nodeId,
            InitialConfiguration = configuration,
            Transport = new InMemoryNetwork(configuration).Connect(nodeId),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
        }, ListStateMachine.Instance));
        await node.ProposeAsync("opens the session");

        var (continuations, done) = (Seq<Thread>(), new TaskCompletionSource());
        using var callerIsWaiting = new ManualResetEventSlim(initialState: true);
        var caller = new Thread(() =>
        {
            for (var n = 0; n < 500; n++)
            {
                using var continued = new ManualResetEventSlim();
                callerIsWaiting.Reset();
                var result = node.ProposeAsync("x");
                result.ContinueWith(
                    _ =>
                    {
                        continuations = continuations.Add(Thread.CurrentThread);
                        continued.Set();
                    },
                    CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
                callerIsWaiting.Set();
                continued.Wait();
            }

            done.SetResult();
        });

        // Another thread answers only when the caller waits. Otherwise the caller would find the answer and continue on its own thread.
        using var subscription = node.Node.Machines.Get<Arr<string>>().UnguardedAppliedStates.Subscribe(_ =>
        {
            if (Thread.CurrentThread != caller) callerIsWaiting.Wait();
        });
        caller.IsBackground = true;
        caller.Start();
        await done.Task.WaitAsync(Timeout);
        return continuations;
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Nodes in real time on their own threads, with callers on many other threads.</summary>
public sealed class RaftNodeOnRealThreadsTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly ClusterConfiguration Configuration = ClusterConfiguration.Of(1, 2, 3);
    private static readonly NodeId S1 = new(1), S4 = new(4), S9 = new(9);

    private readonly InMemoryNetwork network = new(Configuration);
    private readonly Dictionary<NodeId, InMemoryStorage> storages = [];
    private readonly Dictionary<NodeId, PlainNode<Arr<string>, string, int>> nodes = [];
    private readonly ProtocolOptions settings = ProtocolOptions.Paper with { Snapshots = new() { Entries = 60, TrailingEntries = 5 } };

    public ValueTask InitializeAsync()
    {
        foreach (var id in Configuration.Members) Start(id);
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes.Values) await node.DisposeAsync();
    }

    [Fact]
    public async Task Commands_from_many_threads_at_all_nodes_are_each_applied_once()
    {
        var results = await ProposeAtAllNodes("a", 300).WaitAsync(Timeout);

        Assert.Equal(Enumerable.Range(1, 300), results.Order());
        var states = await Task.WhenAll(nodes.Values.Select(node => node.ReadAsync(state => state))).WaitAsync(Timeout);
        Assert.All(states, state => Assert.Equal(states[0], state));
        Assert.Equal(300, states[0].Distinct().Count());
    }

    [Fact]
    public async Task New_member_joins_a_busy_cluster_through_a_snapshot_and_leaves_it()
    {
        await ProposeAtAllNodes("before", 200).WaitAsync(Timeout);
        var newMember = nodes[S4] = new(RaftNode.Join(new()
        {
            Id = S4,
            Transport = network.Connect(S4),
            Storage = GetStorage(S4),
            Protocol = settings,
        }, ListStateMachine.Instance));
        var commands = ProposeAtAllNodes("meanwhile", 200);

        await RunAtLeader(leader => leader.Operators.TryAddMember(S4));
        await commands.WaitAsync(Timeout);
        await newMember.Node.Membership.FirstAsync(members => members.IsVoter(S4)).Timeout(Timeout);
        Assert.Equal(400, await newMember.ReadAsync(state => state.Count).WaitAsync(Timeout));

        await RunAtLeader(leader => leader.Operators.TryRemoveMember(S4));
        await newMember.DisposeAsync();
        nodes.Remove(S4);
        Assert.Equal(401, await nodes[S1].ProposeAsync("after").WaitAsync(Timeout));
    }

    [Fact]
    public async Task Nodes_that_restart_under_load_lose_no_command_and_apply_none_twice()
    {
        var commands = 0;
        foreach (var id in toSeq(Configuration.Members))
        {
            var others = nodes.Values.Where(node => node.Id != id).ToList();
            var load = Task.WhenAll(others.Select(node => Propose(node, $"{id}", 40)));
            await nodes[id].DisposeAsync();
            Start(id);
            await load.WaitAsync(Timeout);
            commands += 80;
        }

        var states = await Task.WhenAll(nodes.Values.Select(node => node.ReadAsync(state => state))).WaitAsync(Timeout);
        Assert.All(states, state => Assert.Equal((commands, commands), (state.Count, state.Distinct().Count())));
    }

    [Fact]
    public async Task Disposal_completes_all_pending_requests()
    {
        var node = nodes[S1];
        await node.ProposeAsync("a").WaitAsync(Timeout);
        Task[] requests =
        [
            .. Enumerable.Range(0, 100).Select(n => node.ProposeAsync($"{n}")),
            .. Enumerable.Range(0, 100).Select(_ => node.ReadAsync(state => state.Count)),
            .. Enumerable.Range(0, 100).Select(n => node.TryProposeAsync($"try {n}")),
        ];

        await node.DisposeAsync();

        await Task.WhenAll(requests).ContinueWith(_ => { }, TaskScheduler.Default).WaitAsync(Timeout);
        Assert.All(requests.Where(request => request.IsFaulted), request =>
            Assert.IsType<ObjectDisposedException>(request.Exception?.InnerException));
        Assert.DoesNotContain(requests, request => request.IsCanceled);
    }

    [Fact]
    public async Task Caller_does_not_continue_on_a_thread_that_the_node_needs()
    {
        var node = nodes[S1];
        var readThread = default(string);
        using var continuationAdded = new ManualResetEventSlim();

        // The read waits for the continuation. A continuation that is added to a completed task runs on the caller's own thread.
        var read = node.ReadAsync(_ =>
        {
            continuationAdded.Wait(Timeout, CancellationToken.None);
            readThread = Thread.CurrentThread.Name;
            return 1;
        });
        var continuationThread = read.ContinueWith(
            _ => Thread.CurrentThread.Name, CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        continuationAdded.Set();

        Assert.True(await continuationThread.WaitAsync(Timeout) is not ("raft S1" or "raft S1 state machine" or "raft S1 timers"));
        Assert.Equal("raft S1 state machine", readThread);
    }

    [Fact]
    public async Task Disposal_waits_until_the_running_step_has_left_the_storage()
    {
        using var storage = new BlockingStorage();
        var node = RaftNode.Start(new()
        {
            Id = S9,
            InitialConfiguration = ClusterConfiguration.Of(9),
            Transport = network.Connect(S9),
            Storage = storage,
            Protocol = ProtocolOptions.Paper,
        });
        await storage.WriteStarted.WaitAsync(Timeout);

        var disposal = node.DisposeAsync().AsTask();
        Assert.True(node.Completion.IsCompletedSuccessfully);
        Assert.False(disposal.IsCompleted);

        storage.Release();
        await disposal.WaitAsync(Timeout);
    }

    private void Start(NodeId id) =>
        nodes[id] = new(RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = Configuration,
            Transport = network.Connect(id),
            Storage = GetStorage(id),
            Protocol = settings,
        }, ListStateMachine.Instance));

    private InMemoryStorage GetStorage(NodeId id) => storages.TryGetValue(id, out var storage) ? storage : storages[id] = new();

    /// <summary>Distributes a number of commands evenly over all nodes.</summary>
    private Task<int[]> ProposeAtAllNodes(string name, int count) => Task.WhenAll(nodes.Values.ToList()
        .Select(node => Propose(node, name, count / nodes.Count + (node.Id.Value <= (ulong)(count % nodes.Count) ? 1 : 0))))
        .ContinueWith(all => all.Result.SelectMany(results => results).ToArray(), TaskScheduler.Default);

    private static Task<int[]> Propose(PlainNode<Arr<string>, string, int> node, string name, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(n => Task.Run(() => node.ProposeAsync($"{name} {n} at {node.Id}"))));

    /// <summary>Sends a request to the current leader until it succeeds. On a busy computer the leader may change.</summary>
    private async Task RunAtLeader(Func<RaftNode, Task<RequestOutcome>> request)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        RequestOutcome outcome = new RequestOutcome.Unknown();
        while (outcome is not RequestOutcome.Done)
        {
            var leader = await nodes.Values.Select(node => node.Node.Role.Where(role => role is NodeRole.Leader).Select(_ => node)).Merge()
                .FirstAsync().Timeout(Timeout);
            outcome = await request(leader.Node).WaitAsync(timeout.Token);
        }
    }

    /// <summary>Counts commands, and records the thread that has applied the last one.</summary>
    private sealed class ThreadRecordingStateMachine(BlockingWork slowCommand) : PlainStateMachine<int, string, int>
    {
        public const string Slow = "slow";

        private volatile string? threadName;

        public string? ThreadName => threadName;

        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, string command, ApplyContext context)
        {
            if (command == Slow) slowCommand.Run();
            threadName = Thread.CurrentThread.Name;
            return (state + 1, state + 1);
        }
    }

    /// <summary>A storage whose writes block the node's own thread until the test releases them.</summary>
    private sealed class BlockingStorage : TestStorage, IDisposable
    {
        private readonly TaskCompletionSource writeStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly ManualResetEventSlim released = new();

        public Task WriteStarted => writeStarted.Task;

        public void Release() => released.Set();

        // A blank node that is alone would win its election inside RaftNode.Start. This one waits for a timeout.
        public override PersistentState Recover() => FoundedCluster.CreateStorage(S9, ClusterConfiguration.Of(9), ProtocolOptions.Paper);

        public override IObservable<Unit> Persist(Effect.Persist change) => Observable.Defer(() =>
        {
            if (Thread.CurrentThread.Name != "raft S9") return Observable.Return(Unit.Default);     // still in RaftNode.Start

            writeStarted.TrySetResult();
            released.Wait(Timeout, CancellationToken.None);
            return Observable.Return(Unit.Default);
        });

        public void Dispose() => released.Dispose();
    }
}

using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>On real threads, an observer that blocks delays only itself.</summary>
public sealed class BlockingObserverTests : IDisposable
{
    private readonly BlockingWork work = new();

    public void Dispose() => work.Dispose();

    [Fact]
    public async Task Code_after_an_await_of_a_stream_can_wait_for_the_node()
    {
        await using var node = await StartLeader();
        var applied = WaitAndPropose(node.States.FirstAsync(state => state > 0));
        var status = WaitAndPropose(node.Node.StatusChanges.Skip(1).FirstAsync());

        await node.ProposeAsync(1).WaitAsync(MaxWait);

        Assert.Equal((true, true), (await applied, await status));

        Task<bool> WaitAndPropose<T>(IObservable<T> first) => first.Select(_ => node.ProposeAsync(1).Wait(MaxWait)).ToTask();
    }

    [Fact]
    public async Task Slow_observer_of_results_delays_no_other_caller()
    {
        await using var node = await StartLeader();
        using var isAnswered = new ManualResetEventSlim();
        var stream = Task.Run(() => node.ProposeInOrder(Enumerable.Repeat(1, 2_000).ToAsyncEnumerable())
            .CountAsync(_ => !isAnswered.Wait(TimeSpan.FromMilliseconds(4))).AsTask());     // slow, but never long enough for a stall
        await node.States.FirstAsync(state => state > 1).ToTask().WaitAsync(MaxWait);

        await node.ProposeAsync(1).WaitAsync(MaxWait);
        isAnswered.Set();

        Assert.InRange(await stream.WaitAsync(MaxWait), 0, 1_900);
    }

    [Fact]
    public async Task Observer_of_results_that_throws_ends_a_source_that_is_still_within_Subscribe()
    {
        await using var node = await StartLeader();

        await Task.Run(
            () => node.ProposeInOrder(Observable.Repeat(1, 100_000), bufferSize: 100).Subscribe(_ => throw new FormatException()));

        Assert.InRange(await node.ReadAsync(sum => sum), 1, 10_000);
    }

    [Fact]
    public async Task Halt_fails_the_streams_even_if_the_node_is_disposed_meanwhile()
    {
        await using var node = await StartLeader();
        var role = node.Node.Role.LastAsync().ToTask();
        using var disposal = node.Node.Runtime.Clients.Closed.Register(node.Node.StopImmediately);        // in the middle of the halt

        _ = node.ProposeAsync(Sum.Halt);

        await Assert.ThrowsAsync<InvariantViolationException>(() => role.WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Blocked_observer_of_states_delays_no_client_or_observer_and_then_gets_the_latest_state()
    {
        await using var node = await StartLeader();
        var blocked = node.States.Do(_ => work.Run()).FirstAsync(state => state == 100).ToTask();
        await Task.Run(work.WaitUntilStarted);
        var other = node.States.FirstAsync(state => state == 100).ToTask();

        for (var n = 0; n < 100; n++) await node.ProposeAsync(1).WaitAsync(MaxWait);
        await other.WaitAsync(MaxWait);

        Assert.False(work.HasCompleted);
        work.Release();
        await blocked.WaitAsync(MaxWait);
    }

    [Theory]
    [InlineData(nameof(PlainNode<,,>.States))]
    [InlineData(nameof(NodeInspection.ObserveTransitions))]
    public async Task Slow_observer_returns_from_Subscribe_while_the_load_continues(string name)
    {
        await using var node = await StartLeader();
        using var stop = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested) await node.ProposeAsync(1);
        });
        await node.States.FirstAsync(state => state > 10).Timeout(MaxWait).ToTask();
        var stream = name == nameof(node.States) ? node.States.Select(_ => 0) : node.Node.ObserveTransitions().Select(_ => 0);

        try
        {
            using var subscription = await Task.Run(() => stream.Subscribe(_ => Thread.SpinWait(100_000))).WaitAsync(MaxWait);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await load.WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Loss_of_the_lease_waits_neither_for_other_observers_nor_for_the_thread_pool()
    {
        await using var node = await StartLeader();
        for (var n = 0; n < 8; n++) node.Node.Lease.Skip(1).Subscribe(_ => work.Run());
        var lease = node.Node.Lease.FirstAsync(term => term is null).Select(_ => Thread.CurrentThread.IsThreadPoolThread).ToTask();
        var leader = node.Node.Leadership.FirstAsync(now => now.Leader is null)
            .Select(_ => Thread.CurrentThread.IsThreadPoolThread).ToTask();

        await node.DisposeAsync();

        Assert.Equal((false, false), (await lease.WaitAsync(MaxWait), await leader.WaitAsync(MaxWait)));
        Assert.False(work.HasCompleted);
    }

    [Fact]
    public async Task Node_halts_and_forwards_nothing_more_while_its_work_blocks_in_unsubscribing()
    {
        await using var node = await StartLeader();
        using var values = new ReplaySubject<string>();
        var forwarded = new ConcurrentQueue<string>();
        var ended = node.Node.WhileLeader(_ => new Unstoppable(values, work)).Do(forwarded.Enqueue).ToTask();
        values.OnNext("as leader");
        Assert.True(SpinWait.SpinUntil(() => !forwarded.IsEmpty, MaxWait));

        await Assert.ThrowsAnyAsync<Exception>(() => node.ProposeAsync(Sum.Halt).WaitAsync(MaxWait));
        await Task.Run(work.WaitUntilStarted);
        values.OnNext("after the halt");

        Assert.False(ended.IsCompleted);
        work.Release();
        await Assert.ThrowsAsync<InvariantViolationException>(() => ended.WaitAsync(MaxWait));
        Assert.Equal(["as leader"], forwarded);
    }

    [Fact]
    public async Task Observer_of_leader_work_can_wait_for_the_disposal_of_its_node()
    {
        var node = await StartLeader();
        using var isAwaited = new ManualResetEventSlim();
        var first = node.Node.WhileLeader(run => Observable.Return(run.FencingToken).Do(_ => isAwaited.Wait())).FirstAsync().ToTask();
        var isDisposed = first.ContinueWith(
            _ => node.DisposeAsync().AsTask().Wait(MaxWait), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);

        isAwaited.Set();

        Assert.True(await isDisposed);
    }

    [Fact]
    public async Task Observer_of_a_later_value_of_leader_work_can_wait_for_the_disposal_too()
    {
        var (node, isDisposed) = (await StartLeader(), false);
        using var values = new Subject<int>();
        using var subscription = node.Node.WhileLeader(_ => values).Subscribe(_ => isDisposed = node.DisposeAsync().AsTask().Wait(MaxWait));
        Assert.True(SpinWait.SpinUntil(() => values.HasObservers, MaxWait));

        await Task.Run(() => values.OnNext(1));

        Assert.True(isDisposed);
    }

    [Fact]
    public async Task Two_observers_of_leader_work_can_wait_for_disposals_on_other_threads()
    {
        var node = await StartLeader();
        using var bothAreCalled = new Barrier(2);

        Assert.All(await Task.WhenAll(Task.Run(DisposeFromObserver), Task.Run(DisposeFromObserver)), Assert.True);

        bool DisposeFromObserver()
        {
            var isDisposed = false;
            using var values = new Subject<int>();
            using var subscription = node.Node.WhileLeader(_ => values).Subscribe(_ =>
                isDisposed = bothAreCalled.SignalAndWait(MaxWait) && Task.Run(() => node.DisposeAsync().AsTask()).Wait(MaxWait));
            Assert.True(SpinWait.SpinUntil(() => values.HasObservers, MaxWait));
            values.OnNext(1);
            return isDisposed;
        }
    }

    [Fact]
    public async Task Disposal_waits_for_the_observer_of_leader_work_while_the_node_still_serves()
    {
        var node = await StartLeader();
        using var values = new Subject<int>();
        using var subscription = node.Node.WhileLeader(_ => values).Subscribe(_ => work.Run());
        Assert.True(SpinWait.SpinUntil(() => values.HasObservers, MaxWait));
        _ = Task.Run(() => values.OnNext(1));
        await Task.Run(work.WaitUntilStarted);

        var disposal = node.DisposeAsync().AsTask();
        Assert.True(SpinWait.SpinUntil(() => !values.HasObservers, MaxWait));
        for (var i = 0; i < 100; i++) await node.ProposeAsync(1).WaitAsync(MaxWait);

        Assert.False(disposal.IsCompleted);
        work.Release();
        await disposal.WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Observer_of_steps_that_blocks_is_named_as_the_cause_of_the_delay()
    {
        await using var node = await StartLeader();
        _ = Task.Run(() =>
        {
            node.Node.ObserveTransitions().Skip(1).Subscribe(_ => work.Run());
            return node.TryProposeAsync(1);
        });

        var isNamed = SpinWait.SpinUntil(
            () => node.Node.DescribeDelay() == "an observer of ObserveTransitions() blocks the steps of S1", MaxWait);

        work.Release();
        Assert.True(isNamed);
    }

    [Fact]
    public async Task Blocked_observer_of_transport_events_does_not_delay_the_transport()
    {
        await using var first = Start(new NodeId(1));
        await using var second = Start(new NodeId(2));
        using var events = first.Transport.Events.Subscribe(_ => work.Run());

        ConnectAll(first, second);

        await Task.Run(work.WaitUntilStarted);
        await first.WaitForConnection(new NodeId(2));
        await first.WaitForEvent<TransportEvent.Connected>(connected => connected.Direction == ConnectionDirection.Inbound);
        Assert.False(work.HasCompleted);
    }

    /// <summary>Starts the only node of a cluster. Its lease is so long that a busy machine does not end it.</summary>
    private static async Task<PlainNode<int, int, int>> StartLeader()
    {
        var (id, configuration) = (new NodeId(1), ClusterConfiguration.Of(1));
        var node = new PlainNode<int, int, int>(RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = configuration,
            Transport = new InMemoryNetwork(configuration).Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper with { MinElectionTimeout = MaxWait, MaxElectionTimeout = 2 * MaxWait },
            RequestTimeout = MaxWait,
        }, new Sum()));
        await node.ReadAsync(sum => sum).WaitAsync(MaxWait);
        await node.Node.Lease.FirstAsync(lease => lease is not null).Timeout(MaxWait).ToTask();
        return node;
    }

    /// <summary>Work that continues to emit, and blocks the thread that unsubscribes.</summary>
    private sealed class Unstoppable(IObservable<string> values, BlockingWork work) : IObservable<string>
    {
        public IDisposable Subscribe(IObserver<string> observer)
        {
            values.Subscribe(observer.OnNext);
            return System.Reactive.Disposables.Disposable.Create(work.Run);
        }
    }

    private sealed class Sum : PlainStateMachine<int, int, int>
    {
        public const int Halt = -1;

        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) =>
            command == Halt ? throw new InvariantViolationException("halt") : (state + command, state + command);
    }
}

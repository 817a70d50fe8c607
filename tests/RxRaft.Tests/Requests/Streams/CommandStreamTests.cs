using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>
/// <c>node.ProposeInOrder(commands)</c>: pipelined, in order, each once; after a failure the applied commands are a prefix.
/// </summary>
public sealed class CommandStreamTests : IDisposable
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    private readonly TestScheduler scheduler = new();
    private readonly List<int> results = [];
    private SimulatedCluster cluster = null!;
    private Exception? error;
    private bool hasEnded;

    private PlainNode<Tally, string, int> Leader => GetNode(cluster.Leader ?? throw new InvalidOperationException("no leader"));

    private PlainNode<Tally, string, int> Follower => GetNode(cluster.RunningNodes.First(node => node != Leader.Id));

    public void Dispose() => cluster?.Dispose();

    [Fact]
    public void Commands_do_not_wait_for_each_other()
    {
        Start();
        var startedAt = cluster.Now;

        Run(Follower.ProposeInOrder(Numbers(1_000)));

        Assert.InRange(cluster.Now - startedAt, TimeSpan.Zero, 50 * Millisecond);
        AssertAppliedInOrder(1_000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Order_is_kept_after_a_link_was_down_for_10_ms(ulong seed)
    {
        Start(seed);
        var follower = Follower;
        cluster.Schedule(30 * Millisecond, () => cluster.Network.IsolateNode(follower.Id));
        cluster.Schedule(40 * Millisecond, cluster.Network.HealAll);

        Run(follower.ProposeInOrder(OnePerMillisecond(100)));

        AssertAppliedInOrder(100);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Order_is_kept_if_messages_are_lost_repeated_and_reordered(ulong seed)
    {
        Start(seed, network: NetworkFaults.Unreliable);

        Run(Follower.ProposeInOrder(OnePerMillisecond(60)));

        AssertAppliedInOrder(60);
    }

    [Fact]
    public void Order_is_kept_if_the_leader_is_killed()
    {
        Start();
        cluster.Schedule(30 * Millisecond, () => cluster.KillProcess(Leader.Id));

        Run(Follower.ProposeInOrder(OnePerMillisecond(100)));

        AssertAppliedInOrder(100);
    }

    [Fact]
    public void Order_is_kept_under_overload_which_does_not_multiply_the_log()
    {
        Start(limits: new() { MaxPendingProposals = 8 });

        Run(Leader.ProposeInOrder(Numbers(300)));

        AssertAppliedInOrder(300);
        Assert.InRange(Leader.Node.State.Log.LastIndex.Value, 300ul, 900ul);
    }

    [Fact]
    public void Published_commands_can_be_paired_with_their_results()
    {
        Start();

        Run(Numbers(50).Publish(
            shared => shared.Zip(Leader.ProposeInOrder(shared), (command, result) => command == $"{result}" ? result : 0)));

        AssertAppliedInOrder(50);
    }

    [Fact]
    public void No_command_is_applied_after_one_that_throws()
    {
        Start();

        Run(Follower.ProposeInOrder(Of("1", "2", "throws", "3")));

        Assert.IsType<CommandFailedException>(AssertFailed(applied: 2, uncertain: 0));
        Assert.StartsWith("The first 2 commands of this attempt were applied, and no later one.", error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void No_command_is_applied_after_one_that_is_rejected()
    {
        Start(limits: new() { MaxCommandBytes = 5 });

        Run(Leader.ProposeInOrder(Of("1", "too large", "2")));

        var rejection = Assert.IsType<RaftRequestException>(AssertFailed(applied: 1, uncertain: 0));
        Assert.Equal(RejectionCause.TooLarge, rejection.Cause);
    }

    [Fact]
    public void Null_command_ends_the_stream_after_the_commands_before_it()
    {
        Start();

        Run(Leader.ProposeInOrder(Of("1", null!, "2")));

        Assert.IsType<ArgumentNullException>(AssertFailed(applied: 1, uncertain: 0));
    }

    [Fact]
    public void Error_of_the_source_follows_the_results_of_its_commands()
    {
        Start();
        var failure = new InvalidOperationException();

        Run(Follower.ProposeInOrder(Numbers(3).Concat(Observable.Throw<string>(failure))));

        Assert.Equal([1, 2, 3], results);
        Assert.Same(failure, error);
    }

    [Fact]
    public void Idle_stream_continues_in_a_new_session_after_its_own_was_dropped()
    {
        Start(limits: new() { MaxSessions = 1 });
        cluster.Schedule(50 * Millisecond, () => _ = Leader.ProposeAsync("other"));

        Run(Leader.ProposeInOrder(Of("1").Concat(Of("2", "3").Delay(100 * Millisecond, scheduler))));

        AssertAppliedInOrder(3);
    }

    [Fact]
    public void Session_that_is_dropped_while_a_command_is_in_doubt_ends_the_stream()
    {
        Start(limits: new() { MaxSessions = 1 });
        var follower = Follower;
        cluster.Schedule(90 * Millisecond, () => cluster.Network.IsolateNode(follower.Id));
        cluster.Schedule(110 * Millisecond, () => _ = Leader.ProposeAsync("other"));
        cluster.Schedule(150 * Millisecond, cluster.Network.HealAll);

        Run(follower.ProposeInOrder(Of("1").Concat(Of("2").Delay(100 * Millisecond, scheduler))));

        var failure = Assert.IsType<RaftRequestException>(AssertFailed(applied: 1, uncertain: 1));
        Assert.Equal(RequestFailure.Unknown, failure.Failure);
    }

    [Fact]
    public void Streams_that_follow_each_other_do_not_push_out_the_sessions_of_others()
    {
        Start(limits: new() { MaxSessions = 2 });
        cluster.Await(Follower.ProposeAsync("other"));

        Run(Enumerable.Range(1, 5).Select(number => Leader.ProposeInOrder(Of($"{number}"))).Concat());

        AssertAppliedInOrder(5);
        Assert.IsType<RequestOutcome<int>.Applied>(cluster.Await(Follower.TryProposeAsync("other")));
    }

    [Fact]
    public void Session_that_has_expired_between_two_streams_is_replaced()
    {
        Start(limits: new() { MaxSessions = 1 });
        Run(Leader.ProposeInOrder(Of("1")));
        cluster.Await(Follower.ProposeAsync("other"));

        Run(Leader.ProposeInOrder(Of("2", "3")));

        AssertAppliedInOrder(3);
    }

    [Fact]
    public void Other_callers_do_not_wait_for_a_gap()
    {
        Start();
        var (follower, commands) = (Follower, new Subject<string>());
        cluster.Await(follower.ProposeAsync("other"));
        using var stream = follower.ProposeInOrder(commands).Subscribe(results.Add);
        commands.OnNext("1");
        cluster.RunFor(30 * Millisecond);
        cluster.Network.IsolateNode(follower.Id);
        commands.OnNext("2");
        cluster.RunFor(5 * Millisecond);
        cluster.Network.HealAll();
        commands.OnNext("3");

        cluster.Await(follower.ProposeAsync("other"));

        Assert.Equal([1], results);
    }

    [Fact]
    public void Full_buffer_ends_the_stream_in_virtual_time_and_loses_nothing_that_it_has_accepted()
    {
        Start();

        Run(Leader.ProposeInOrder(Numbers(100), bufferSize: 10));

        Assert.Contains("raise bufferSize", AssertFailed(applied: 11, uncertain: 0).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Stream_fails_if_its_node_stops_while_the_source_is_silent()
    {
        Start();
        var follower = Follower;
        cluster.Schedule(50 * Millisecond, () => cluster.KillProcess(follower.Id));

        Run(follower.ProposeInOrder(Of("1").Concat(Observable.Never<string>())));

        Assert.IsType<ObjectDisposedException>(AssertFailed(applied: 1, uncertain: 0));
    }

    [Fact]
    public void Unsubscribing_releases_the_source_and_the_pending_requests()
    {
        Start();
        var commands = new Subject<string>();
        var stream = Leader.ProposeInOrder(commands).Subscribe(results.Add);
        commands.OnNext("1");
        cluster.RunFor(30 * Millisecond);
        commands.OnNext("2");

        stream.Dispose();

        Assert.Equal((false, 0), (commands.HasObservers, Leader.Node.Runtime.Clients.Pending.Count));
        cluster.RunFor(30 * Millisecond);
        Assert.Equal([1], results);
    }

    [Fact]
    public void Observer_that_throws_ends_its_stream_and_is_reported()
    {
        Start();
        var (commands, reasons) = (new Subject<string>(), new List<Reason>());
        using var steps = Leader.Node.Transitions.Subscribe(step => reasons.AddRange(step.Reasons));
        using var stream = Leader.ProposeInOrder(commands).Subscribe(_ => throw new FormatException());

        commands.OnNext("1");
        cluster.RunFor(30 * Millisecond);

        Assert.False(commands.HasObservers);
        Assert.Contains("ProposeInOrder", $"{Assert.Single(reasons.OfType<Reason.ObserverFailed>())}", StringComparison.Ordinal);
    }

    [Fact]
    public void Async_source_is_read_only_a_window_ahead_of_the_results()
    {
        Start();
        var readCount = 0;
        var commands = Enumerable.Range(1, int.MaxValue).Select(number => $"{readCount = number}").ToAsyncEnumerable();

        Assert.True(cluster.Await(Leader.ProposeInOrder(commands).GetAsyncEnumerator().MoveNextAsync()));
        cluster.RunFor(100 * Millisecond);

        Assert.Equal(2_048, readCount);
    }

    [Fact]
    public void Cancellation_ends_the_wait_for_a_silent_async_source()
    {
        Start();
        using var cancellation = new CancellationTokenSource();
        var silent = Channel.CreateUnbounded<string>().Reader.ReadAllAsync();
        var next = Leader.ProposeInOrder(silent).GetAsyncEnumerator(cancellation.Token).MoveNextAsync().AsTask();

        cancellation.Cancel();

        Assert.True(next.IsCanceled);
    }

    [Theory]
    [InlineData(40_000, CommandStreamExtensions.DefaultBufferSize)]
    [InlineData(20_000, 100)]
    public async Task Burst_on_real_threads_is_applied_in_order_and_its_source_waits_for_room(int count, int bufferSize)
    {
        var members = ClusterConfiguration.Of(1);
        var id = new NodeId(1);
        await using var node = new PlainNode<Tally, string, int>(RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
        }, new TallyStateMachine()));

        var (offered, delivered, largestLead) = (0, 0, 0);
        var source = Numbers(count).Do(_ => largestLead = Math.Max(largestLead, offered++ - Volatile.Read(ref delivered)));

        var all = await node.ProposeInOrder(source, bufferSize).Do(_ => Interlocked.Increment(ref delivered)).ToList().ToTask();

        Assert.Equal(Enumerable.Range(1, count), all);
        Assert.InRange(largestLead, 0, bufferSize + 256 + 2_048);       // the buffer, the reader's batch, and the commands in flight
    }

    private static IObservable<string> Of(params string[] commands) => commands.ToObservable();

    private static IObservable<string> Numbers(int count) => Observable.Range(1, count).Select(number => $"{number}");

    private IObservable<string> OnePerMillisecond(int count) =>
        Observable.Interval(Millisecond, scheduler).Take(count).Select(number => $"{number + 1}");

    private PlainNode<Tally, string, int> GetNode(NodeId id) => cluster.GetPlainNode<Tally, string, int>(id);

    private void Start(ulong seed = 1, Limits? limits = null, NetworkFaults? network = null)
    {
        var options = SimulatedClusterOptions.Create(3, seed).WithStateMachine(new TallyStateMachine());
        options = options with { Protocol = options.Protocol with { Limits = limits ?? new() }, Network = network ?? options.Network };
        cluster = new SimulatedCluster(options, scheduler).Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));
    }

    private void Run(IObservable<int> stream)
    {
        hasEnded = false;
        using var subscription = stream.Finally(() => hasEnded = true).Subscribe(results.Add, failure => error = failure);
        cluster.RunUntil(_ => hasEnded, TimeSpan.FromSeconds(60));
    }

    private void AssertAppliedInOrder(int count)
    {
        Assert.Null(error);
        Assert.Equal(Enumerable.Range(1, count), results);
        AssertState(count);
    }

    private Exception AssertFailed(int applied, int uncertain)
    {
        var failure = Assert.IsType<CommandStreamException>(error);
        Assert.Equal((applied, uncertain), (failure.AppliedCount, failure.UncertainCount));
        Assert.Equal(Enumerable.Range(1, applied), results);
        AssertState(applied);
        return failure.InnerException!;
    }

    private void AssertState(int count)
    {
        cluster.RunFor(TimeSpan.FromSeconds(1));        // for late copies
        var newest = cluster.RunningNodes.Select(id => GetNode(id).LatestState).MaxBy(latest => latest.Index);
        Assert.Equal(new Tally(count, IsInOrder: true), newest.State);
    }

    /// <summary>How many numbers were applied, and whether they were 1, 2, 3 and so on.</summary>
    public sealed record Tally(int Count, bool IsInOrder);

    private sealed class TallyStateMachine : PlainStateMachine<Tally, string, int>
    {
        public override Tally InitialState => new(0, IsInOrder: true);

        public override (Tally State, int Result) Apply(Tally state, string command, ApplyContext context) =>
            command == "throws" ? throw new InvalidOperationException(command)
            : int.TryParse(command, out var number) ? (new(state.Count + 1, state.IsInOrder && number == state.Count + 1), number)
            : (state, 0);
    }
}

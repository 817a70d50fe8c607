using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Where each piece of work runs, and what happens if it takes long. The threads are real, the stall checks virtual.</summary>
public sealed class ThreadPolicyTests : IAsyncDisposable
{
    private const string Reader = "reader", StateMachineThread = "raft S1 state machine", ContinuationThread = "raft S1 continuations";
    private const string ReplyThread = "raft S1 replies";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ManualChecks checks = new();
    private readonly RequestQueue requests = new();
    private readonly ConcurrentQueue<(Input Input, string? Thread)> steps = new();
    private readonly ThreadPolicy policy;
    private int replacedReaders;

    public ThreadPolicyTests()
    {
        policy = new(new NodeId(1), requests, watchScheduler: checks);
        policy.InputQueue.Merge(Observable.Never<Seq<Input.Receive>>(), Seq1(requests.Inputs), () => MonotonicTime.Zero)
            .Subscribe(input => steps.Enqueue((input, Thread.CurrentThread.Name)));
        policy.InputQueue.Open();
    }

    public async ValueTask DisposeAsync() => await policy.StopAsync().WaitAsync(Timeout);

    [Fact]
    public async Task Cancellation_of_leader_work_needs_neither_the_thread_pool_nor_the_thread_of_the_node()
    {
        using var source = new CancellationTokenSource();
        var callbackThread = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
        source.Token.Register(() => callbackThread.SetResult(Thread.CurrentThread));

        policy.CancelLeaderWork(source);

        Assert.True(source.IsCancellationRequested);
        Assert.Equal("raft lost leases", (await callbackThread.Task.WaitAsync(Timeout)).Name);
    }

    [Fact]
    public void Request_of_a_single_client_is_a_step_on_its_own_thread()
    {
        Propose(1);

        Assert.Equal(Thread.CurrentThread.Name, Assert.Single(steps).Thread);
    }

    [Fact]
    public void Requests_of_many_clients_are_one_step_on_the_continuation_thread()
    {
        requests.WaitingClients.Add(2);

        Continue(() => Range(1, 3).Iter(Propose));

        Assert.True(SpinWait.SpinUntil(() => !steps.IsEmpty, Timeout));
        var (input, thread) = Assert.Single(steps);
        Assert.Equal((3, ContinuationThread), (Proposal.Unpack(((Input.Propose)input).Proposals).Count, thread));
    }

    [Fact]
    public void Request_behind_a_slow_client_is_processed_at_the_next_check()
    {
        using var slow = BlockContinuationThread();
        requests.WaitingClients.Add(2);
        Propose(1);
        Assert.Empty(steps);

        checks.Run(1);

        Assert.Single(steps);
        slow.Release();
    }

    [Fact]
    public async Task State_machine_runs_on_the_reader_after_its_steps()
    {
        var probe = new Probe();

        Assert.True(await Read(() =>
        {
            policy.StateMachine.Schedule(probe.Execute);
            Assert.False(probe.ThreadName.IsCompleted);
        }));

        Assert.Equal(Reader, await probe.ThreadName);
    }

    /// <remarks>The storage must continue with the next write, and the call of a client must return even if a command hangs.</remarks>
    [Fact]
    public async Task State_machine_runs_on_its_own_thread_after_steps_on_any_other()
    {
        var probe = new Probe();

        policy.InputQueue.RunExclusively(() => policy.StateMachine.Schedule(probe.Execute));

        Assert.Equal(StateMachineThread, await probe.ThreadName);
    }

    [Fact]
    public async Task Reader_runs_the_state_machine_of_only_one_node()
    {
        var (other, probe) = (new ThreadPolicy(new NodeId(2), new()), new Probe());
        other.InputQueue.Open();

        await Read(() =>
        {
            other.StateMachine.Schedule(() => { });
            policy.StateMachine.Schedule(probe.Execute);
        });

        Assert.Equal(StateMachineThread, await probe.ThreadName);
        await other.StopAsync();
    }

    [Fact]
    public async Task State_machine_work_from_many_threads_runs_one_at_a_time()
    {
        var (count, last) = (0, new Probe());

        await Task.WhenAll(Range(0, 3).Select(_ => LongRunningTask.Run(() =>
        {
            var reader = new ReaderThread(() => { });
            for (var i = 0; i < 20_000; i++) reader.Deliver(_ => policy.StateMachine.Schedule(() => count++), 0);
        })));
        policy.StateMachine.Schedule(last.Execute);

        await last.ThreadName;
        Assert.Equal(60_000, count);
    }

    [Fact]
    public async Task Client_that_a_reader_answers_continues_on_the_continuation_thread()
    {
        var probe = new Probe();
        requests.WaitingClients.Add(1);

        await ApplyOnReader(() => policy.RunContinuation(probe));

        Assert.Equal(ContinuationThread, await probe.ThreadName);
    }

    [Fact]
    public async Task Reader_is_replaced_when_two_checks_find_it_in_the_same_work()
    {
        using var slow = new BlockingWork();
        var keepsReading = ApplyOnReader(slow.Run);
        slow.WaitUntilStarted();

        checks.Run(1);
        Assert.Equal(0, replacedReaders);
        checks.Run(3);
        Assert.Equal(1, replacedReaders);

        slow.Release();
        Assert.False(await keepsReading);
    }

    [Fact]
    public async Task No_reader_is_borrowed_for_100_ms_after_a_stall()
    {
        using var slow = new BlockingWork();
        var stalled = ApplyOnReader(slow.Run);
        slow.WaitUntilStarted();
        var during = new Probe();

        checks.Run(2);
        slow.Release();
        await stalled;
        checks.Run(19);
        await ApplyOnReader(during.Execute);
        Assert.Equal(StateMachineThread, await during.ThreadName);

        checks.Run(1);
        await EventuallyRunsOn(Reader, probe => ApplyOnReader(probe.Execute));
    }

    [Fact]
    public async Task Answered_client_continues_at_the_next_check_if_a_later_command_hangs()
    {
        using var command = new BlockingWork();
        var probe = new Probe();
        policy.StateMachine.Schedule(() =>
        {
            policy.RunContinuation(probe);
            command.Run();
        });
        command.WaitUntilStarted();

        checks.Run(1);

        Assert.Equal(ContinuationThread, await probe.ThreadName);
        command.Release();
    }

    /// <remarks>A request must time out even if a step blocks the node's thread, which runs the checks.</remarks>
    [Fact]
    public async Task Client_that_another_thread_answers_does_not_wait_for_the_state_machine()
    {
        using var command = new BlockingWork();
        var probe = new Probe();
        policy.StateMachine.Schedule(command.Run);
        command.WaitUntilStarted();

        policy.RunContinuation(probe);

        Assert.Equal(ContinuationThread, await probe.ThreadName);
    }

    [Fact]
    public async Task Clients_behind_a_slow_one_use_the_thread_pool_until_it_returns()
    {
        using var slow = BlockContinuationThread();
        var (waiting, next) = (new Probe(), new Probe());
        policy.RunContinuation(waiting);

        checks.Run(2);
        policy.RunContinuation(next);

        Assert.Equal(("pool", "pool"), (await waiting.ThreadName, await next.ThreadName));
        slow.Release();
        await EventuallyRunsOn(ContinuationThread, policy.RunContinuation);
    }

    [Fact]
    public async Task Internal_request_continues_without_the_thread_pool_while_a_client_blocks()
    {
        using var slow = BlockContinuationThread();
        var probe = new Probe();

        await ApplyOnReader(() => policy.Internal.RunContinuation(probe));

        Assert.Equal(ReplyThread, await probe.ThreadName);
    }

    [Fact]
    public void Internal_request_reaches_its_step_while_a_client_blocks()
    {
        using var slow = BlockContinuationThread();
        requests.WaitingClients.Add(2);
        requests.AddAdmitted(InputQueueTests.CreateProposal(1).Payload);

        policy.Internal.OnRequestQueued();

        Assert.True(SpinWait.SpinUntil(() => !steps.IsEmpty, Timeout));
        Assert.Equal(ReplyThread, Assert.Single(steps).Thread);
    }

    [Fact]
    public async Task Internal_request_continues_after_the_stop()
    {
        var probe = new Probe();
        await policy.StopAsync().WaitAsync(Timeout);

        policy.Internal.RunContinuation(probe);

        Assert.Equal("pool", await probe.ThreadName);
    }

    /// <remarks>A program that continues there and never returns must not cost each later request a step of its own.</remarks>
    [Fact]
    public async Task Requests_wait_for_the_thread_pool_while_a_client_keeps_the_continuation_thread()
    {
        using var slow = BlockContinuationThread();
        requests.WaitingClients.Add(2);
        Continue(() => { });
        checks.Run(2);

        await Read(() => Propose(1));

        Assert.True(SpinWait.SpinUntil(() => !steps.IsEmpty, Timeout));
        Assert.NotEqual(Reader, Assert.Single(steps).Thread);
        slow.Release();
    }

    [Fact]
    public async Task Checks_become_frequent_only_when_one_finds_work()
    {
        using var slow = new BlockingWork();
        var reader = ApplyOnReader(slow.Run);
        slow.WaitUntilStarted();
        var firstDelay = checks.Delay;

        checks.Run(1);

        Assert.Equal((25, 5), (firstDelay.TotalMilliseconds, checks.Delay.TotalMilliseconds));
        slow.Release();
        await reader;
    }

    [Fact]
    public async Task Idle_node_schedules_no_checks()
    {
        await ApplyOnReader(() => { });
        Assert.True(checks.IsScheduled);

        checks.Run(1);

        Assert.False(checks.IsScheduled);
    }

    [Fact]
    public async Task Stopping_moves_waiting_and_later_clients_to_the_thread_pool()
    {
        using var slow = BlockContinuationThread();
        var (waiting, later) = (new Probe(), new Probe());
        policy.RunContinuation(waiting);

        await policy.StopAsync().WaitAsync(Timeout);
        policy.RunContinuation(later);

        Assert.Equal(("pool", "pool"), (await waiting.ThreadName, await later.ThreadName));
        slow.Release();
    }

    [Fact]
    public async Task Client_can_wait_until_the_node_has_stopped()
    {
        var hasStopped = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        Continue(() => hasStopped.SetResult(policy.StopAsync().Wait(Timeout)));

        Assert.True(await hasStopped.Task.WaitAsync(Timeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stopping_waits_for_a_running_command_or_snapshot_and_starts_no_other(bool isSnapshot)
    {
        using var running = new BlockingWork();
        var (scheduler, next, timer) = (isSnapshot ? policy.Snapshots : policy.StateMachine, new Probe(), new Probe());
        var reader = Read(() => scheduler.Schedule(running.Run));
        running.WaitUntilStarted();
        scheduler.Schedule(next.Execute);

        var stop = policy.StopAsync();
        policy.Timers.Schedule(timer.Execute);
        await timer.ThreadName;
        Assert.False(stop.IsCompleted);

        running.Release();
        await Task.WhenAll(stop, reader).WaitAsync(Timeout);
        Assert.Equal((true, false), (running.HasCompleted, next.ThreadName.IsCompleted));
    }

    [Fact]
    public async Task Connection_is_read_while_the_state_machine_blocks_its_reader()
    {
        using var command = new BlockingWork();
        await using var first = TestTransport.Start(new NodeId(1));
        await using var second = TestTransport.Start(new NodeId(2));
        TestTransport.ConnectAll(first, second);
        await first.WaitForConnection(new(2));
        using var subscription = second.Transport.Received.Take(1).Subscribe(_ => policy.StateMachine.Schedule(command.Run));
        RaftMessage[] messages = [.. Range(1, 3).Select(round => new RaftMessage.ReadIndex(new(1), new((ulong)round)))];

        first.Send(new(2), messages[0]);
        command.WaitUntilStarted();
        first.Send(new(2), messages[1]);
        checks.Run(2);
        await second.WaitForMessage(messages[1]);
        Assert.False(command.HasCompleted);

        command.Release();
        first.Send(new(2), messages[2]);
        await second.WaitForMessage(messages[2]);
        Assert.Equal(messages, second.ReceivedMessages.Select(input => input.Message));
        Assert.InRange(second.Transport.Counters.ConnectionsEstablished, 1, 2);         // one in each direction, and no reconnection
    }

    /// <summary>Repeats work, because the thread that ran the work before may not have finished yet.</summary>
    private static async Task EventuallyRunsOn(string thread, Action<Probe> start)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        Probe probe;
        do
        {
            timeout.Token.ThrowIfCancellationRequested();
            start(probe = new());
        }
        while (await probe.ThreadName != thread);
    }

    private void Propose(int number)
    {
        requests.WaitingClients.Add(1);
        requests.AddAdmitted(InputQueueTests.CreateProposal((ulong)number).Payload);
        policy.OnRequestQueued();
    }

    private void Continue(Action client) => policy.RunContinuation(new ActionWorkItem(client));

    private BlockingWork BlockContinuationThread()
    {
        var client = new BlockingWork();
        Continue(client.Run);
        client.WaitUntilStarted();
        return client;
    }

    private Task<bool> ApplyOnReader(Action work) => Read(() => policy.StateMachine.Schedule(work));

    /// <summary>Runs a step on a new reader, and returns whether that thread may continue to read.</summary>
    private Task<bool> Read(Action step) => Task.Factory.StartNew(() =>
    {
        Thread.CurrentThread.Name = Reader;
        return new ReaderThread(() => Interlocked.Increment(ref replacedReaders)).Deliver(action => action(), step);
    }, CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default)
        .WaitAsync(Timeout);

    /// <summary>Work that reports the thread on which it runs.</summary>
    private sealed class Probe : IThreadPoolWorkItem
    {
        private readonly TaskCompletionSource<string?> thread = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string?> ThreadName => thread.Task.WaitAsync(Timeout);

        public void Execute() => thread.SetResult(Thread.CurrentThread.IsThreadPoolThread ? "pool" : Thread.CurrentThread.Name);
    }

    /// <summary>Runs the stall checks when the test says so. Unlike <see cref="TestScheduler"/>, it is thread-safe.</summary>
    private sealed class ManualChecks : LocalScheduler
    {
        private Action? next;

        public TimeSpan Delay { get; private set; }

        public bool IsScheduled => Volatile.Read(ref next) is not null;

        public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action)
        {
            Delay = dueTime;
            Volatile.Write(ref next, () => action(this, state));
            return System.Reactive.Disposables.Disposable.Empty;
        }

        public void Run(int count)
        {
            for (var i = 0; i < count; i++) Interlocked.Exchange(ref next, null)?.Invoke();
        }
    }
}

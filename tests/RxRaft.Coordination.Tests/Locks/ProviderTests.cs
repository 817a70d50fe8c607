using System.Linq;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging.Abstractions;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>The rules of the interfaces of DistributedLock.Core, in virtual time.</summary>
public sealed class ProviderTests
{
    [Fact]
    public void Lock_has_one_holder_and_is_not_reentrant()
    {
        using var group = new SimulatedLocks();
        var (one, other) = (group.AddProcess(), group.AddProcess());
        var first = group.Await(one.Acquire());

        Assert.Null(group.Await(one.TryAcquire()));
        Assert.Null(group.Await(other.TryAcquire()));
        Assert.NotNull(group.Await(other.TryAcquire("A")));
        group.Await(one.Release(first));
        Assert.True(group.Await(other.TryAcquire())!.FencingToken > first.FencingToken);
    }

    [Fact]
    public void Handle_is_disposed_once_without_being_lost()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var handle = group.Await(process.Acquire());
        var lost = handle.HandleLostToken;

        group.Await(process.Release(handle));

        Assert.True(process.Release(handle).IsCompletedSuccessfully);
        group.Cluster.RunFor(Expiry * 2);
        Assert.False(lost.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public void Attempt_that_times_out_or_is_cancelled_leaves_the_queue()
    {
        using var group = new SimulatedLocks();
        using var cancellation = new CancellationTokenSource();
        var process = group.AddProcess();
        group.Await(process.Acquire());
        var (tried, required) = (process.TryAcquire(timeout: Seconds(2)), process.Acquire(timeout: Seconds(2)));
        var cancelled = process.Acquire(cancellationToken: cancellation.Token);

        Assert.False(group.Cluster.TryRunUntil(_ => tried.IsCompleted || required.IsCompleted, Seconds(1.99)));
        cancellation.Cancel();

        Assert.Null(group.Await(tried));
        Assert.Throws<TimeoutException>(() => group.Await(required));
        Assert.ThrowsAny<OperationCanceledException>(() => group.Await(cancelled));
        Assert.Single(group.Latest.State.Requests);
    }

    [Fact]
    public void Waiters_are_served_in_order_however_long_they_wait()
    {
        using var group = new SimulatedLocks();
        var turns = Enumerable.Range(0, 5).Select(_ => group.AddProcess()).Reverse().Select(process =>
        {
            var attempt = process.Acquire();
            group.Advance(0.1);
            return (Process: process, Attempt: attempt);
        }).ToList();
        group.Cluster.RunFor(Expiry * 3);

        foreach (var (process, attempt) in turns) group.Await(process.Release(group.Await(attempt, seconds: 0.1)));
        Assert.Empty(group.Latest.State.Queues);
    }

    [Fact]
    public void Readers_share_a_lock_but_do_not_pass_a_waiting_writer()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var shared = process.Locks.CreateReaderWriterLock("a");
        var readers = Enumerable.Range(0, 2).Select(_ => group.Await(process.Track(shared.AcquireReadLockAsync()))).ToList();
        var writer = process.Track(shared.AcquireWriteLockAsync());
        group.Advance(0.1);
        var lateReaders = Task.WhenAll(process.Track(shared.AcquireReadLockAsync()), process.Track(shared.AcquireReadLockAsync()));

        group.Await(process.Release(readers[0]));
        Assert.False(group.Cluster.TryRunUntil(_ => writer.IsCompleted, Seconds(1)));
        group.Await(process.Release(readers[1]));
        group.Await(writer);
        Assert.False(group.Cluster.TryRunUntil(_ => lateReaders.IsCompleted, Seconds(1)));
        group.Await(process.Release(group.Await(writer)));
        group.Await(lateReaders);
    }

    [Fact]
    public void Semaphore_has_as_many_holders_as_tickets()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        group.Await(process.Acquire("pool"));
        var attempts = Enumerable.Range(0, 5).Select(_ => process.Track(process.Locks.CreateSemaphore("pool", 3).AcquireAsync())).ToList();

        group.Advance(1);
        Assert.Equal(3, attempts.Count(attempt => attempt.IsCompleted));
        group.Await(process.Release(group.Await(attempts.First(attempt => attempt.IsCompleted))));
        group.Advance(1);
        Assert.Equal(4, attempts.Count(attempt => attempt.IsCompleted));

        var failure = Assert.Throws<InvalidOperationException>(
            () => group.Await(process.Track(process.Locks.CreateSemaphore("pool", 4).AcquireAsync())));
        Assert.Equal(
            "The semaphore pool cannot be acquired. It is in use with a maxCount of 3, not 4: use the same in all processes",
            failure.Message);
    }

    [Fact]
    public void Disposed_provider_loses_its_handles_and_ends_its_waits()
    {
        using var group = new SimulatedLocks();
        var process = group.AddProcess();
        var (handle, waiter) = (group.Await(process.Acquire()), process.Acquire());
        group.Advance(1);

        process.Locks.Dispose();

        Assert.True(handle.HandleLostToken.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => group.Await(waiter));
        Assert.Throws<ObjectDisposedException>(() => group.Await(process.Acquire("b")));
    }

    [Fact]
    public void Callback_of_a_lost_handle_does_not_need_the_thread_pool()
    {
        using var locks = CreateInRealTime();
        using var called = new SemaphoreSlim(0);
        var usesPool = true;
        locks.CreateLock("a").Acquire().HandleLostToken.Register(() =>
        {
            usesPool = Thread.CurrentThread.IsThreadPoolThread;
            called.Release();
        });

        ThreadPool.QueueUserWorkItem(_ => locks.Dispose());

        Assert.True(called.Wait(TimeSpan.FromMinutes(2)));
        Assert.False(usesPool);
    }

    [Fact]
    public void Callback_that_blocks_or_throws_does_not_delay_the_loss_of_other_locks()
    {
        using var locks = CreateInRealTime();
        var unblocked = new TaskCompletionSource();
        var tokens = "abc".Select(name => locks.CreateLock($"{name}").Acquire().HandleLostToken).ToList();
        tokens[0].Register(() => throw new InvalidOperationException());
        tokens[1].Register(unblocked.Task.Wait);

        locks.Dispose();

        Assert.All(tokens, token => Assert.True(token.IsCancellationRequested));
        unblocked.SetResult();
    }

    [Fact]
    public void Handle_that_is_collected_as_garbage_keeps_its_lock()
    {
        using var group = new SimulatedLocks();
        var lost = AcquireAndForget(group);

        GC.Collect();
        GC.WaitForPendingFinalizers();

        Assert.Null(group.Await(group.AddProcess().TryAcquire(timeout: 2 * Expiry), seconds: 21));
        Assert.False(lost.IsCancellationRequested);
    }

    [Fact]
    public void Every_text_is_the_name_of_a_lock_of_its_own()
    {
        using var group = new SimulatedLocks();
        var (one, other, longest) = (group.AddProcess(), group.AddProcess(), new string('a', 256));
        string[] names =
        [
            "", " ", "\0", "\uD800", "\uD801", "\uDC00\uD800", "\uFFFD", "\uFFFF", "\u00E9", "e\u0301", "\"\\", longest, longest + "a",
            longest + "A", longest[..63] + "\U0001F600" + longest, new('\\', 2_000_000), LockNames.Map(""), LockNames.Map(longest + "a"),
        ];

        Assert.All(names, name => Assert.NotNull(group.Await(one.TryAcquire(name))));

        Assert.All(names, name => Assert.Null(group.Await(other.Locks.CreateReaderWriterLock(name).TryAcquireReadLockAsync().AsTask())));
        Assert.All(names, name => Assert.NotNull(group.Await(other.Track(other.Locks.CreateSemaphore(name, 1).TryAcquireAsync()))));
        Assert.All(names, name => Assert.Equal(name, one.Locks.CreateLock(name).Name));
    }

    /// <remarks>Otherwise processes of two versions would hold one lock at the same time.</remarks>
    [Fact]
    public void Names_are_mapped_in_the_same_way_in_every_version()
    {
        Assert.Equal("orders/\U0001F600", LockNames.Map("orders/\U0001F600"));
        Assert.Equal("a#sha256:2eb7307d8e858515ef3695793100f42d528fa3e6e614f94c0b124258c71463fb", LockNames.Map("a\uD800"));
    }

    [Fact]
    public void Invalid_arguments_are_refused_at_once()
    {
        using var locks = CreateInRealTime();

        Assert.Throws<ArgumentNullException>(() => locks.CreateLock(null!));
        Assert.Throws<ArgumentOutOfRangeException>(() => locks.CreateSemaphore("a", 0));
        Assert.Throws<ArgumentOutOfRangeException>(() => locks.CreateLock("a").TryAcquire(Seconds(-1)));
        Assert.ThrowsAny<OperationCanceledException>(() => locks.CreateLock("a").Acquire(cancellationToken: new(canceled: true)));
    }

    [Fact]
    public async Task Caller_of_a_release_that_times_out_does_not_continue_on_the_thread_that_renews()
    {
        using var locks = CreateInRealTime(lifetime: Seconds(1), losesReleases: true);
        var handle = await locks.CreateLock("a").AcquireAsync();

        var thread = await Task.Run(async () =>
        {
            await handle.DisposeAsync();
            return Thread.CurrentThread.Name;
        });

        Assert.NotEqual("test", thread);
    }

    /// <summary>For rules about threads, which virtual time does not have. Its group grants everything at once.</summary>
    private static RaftLockProvider CreateInRealTime(TimeSpan? lifetime = null, bool losesReleases = false)
    {
        var timers = new LeaseScheduler("test");
        var (granted, never) = (Task.FromResult<LockResult>(new LockResult.Granted(1)), new TaskCompletionSource<LockResult>().Task);
        var connection = new LockConnection(
            (command, token) => losesReleases && command is LockCommand.Release ? never.WaitAsync(token) : granted,
            _ => Task.CompletedTask, Observable.Never<Grant[]>());
        var renewals = new LeaseConnection((_, _) => Observable.Return(LeaseResult.Done), (_, _) => Observable.Return(LeaseResult.Done));
        var options = new LeaseOptions { Lifetime = lifetime ?? TimeSpan.FromHours(1) };
        var keeper = new LeaseKeeper(renewals, Guid.Empty, "test", options, renewalsPerLifetime: 3, timers);
        var metrics = new LockMetrics(meterFactory: null, NullLoggerFactory.Instance);
        return new(new(connection, keeper, timers, metrics), () =>
        {
            timers.Dispose();
            return default;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static CancellationToken AcquireAndForget(SimulatedLocks group) =>
        group.Await(group.AddProcess().Locks.CreateLock("a").AcquireAsync().AsTask()).HandleLostToken;
}

using System.Collections.Generic;
using System.IO;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class ThreadShortageTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Observer_waits_until_a_thread_can_be_started()
    {
        var (timer, hasRun, attempts) = (new HistoricalScheduler(), new TaskCompletionSource(), 0);
        var observers = new ObserverThreads(timer, new(Start, () => 0), hasRoom: () => true);

        observers.Run(hasRun.SetResult);
        timer.AdvanceBy(TimeSpan.FromSeconds(1));

        await hasRun.Task.WaitAsync(MaxWait);

        void Start(Thread thread)
        {
            if (++attempts < 10) throw new InsufficientMemoryException();
            thread.Start();
        }
    }

    [Fact]
    public async Task Blocked_observers_leave_the_last_threads_to_the_node()
    {
        var (threads, refused) = (new List<Thread>(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var (remaining, done) = (50, new TaskCompletionSource());
        using var timer = new EventLoop("timer");
        var observers = new ObserverThreads(timer, new(Start, () => 0), Refuse);

        for (var i = 0; i < 50; i++) observers.Run(BlockUntilRefusal);

        await done.Task.WaitAsync(MaxWait);
        Assert.Equal(4, threads.Count);

        void BlockUntilRefusal()
        {
            if (refused.Task.Wait(MaxWait) && Interlocked.Decrement(ref remaining) == 0) done.SetResult();
        }

        void Start(Thread thread)
        {
            threads.Add(thread);
            thread.Start();
        }

        bool Refuse()
        {
            refused.TrySetResult();
            return false;
        }
    }

    [Fact]
    public void Burst_of_observers_gets_more_threads_only_when_all_have_been_blocked_for_25_ms()
    {
        var (timer, first, threads) = (new HistoricalScheduler(), Math.Max(4, Environment.ProcessorCount), 0);
        var (started, released) = (new SemaphoreSlim(0), new TaskCompletionSource());
        var observers = new ObserverThreads(timer, new(Start, () => 0), hasRoom: () => true);

        for (var i = 0; i < 10 * first; i++) observers.Run(Block);
        AssertThreads(added: first, total: first);

        timer.AdvanceBy(TimeSpan.FromMilliseconds(24));
        AssertThreads(added: 0, total: first);

        timer.AdvanceBy(TimeSpan.FromMilliseconds(1));
        AssertThreads(added: first, total: 2 * first);
        released.SetResult();

        void Block()
        {
            started.Release();
            released.Task.Wait(MaxWait);
        }

        void Start(Thread thread)
        {
            threads++;
            thread.Start();
        }

        // A thread calls the next one before it runs its action.
        void AssertThreads(int added, int total)
        {
            for (var i = 0; i < added; i++) Assert.True(started.Wait(MaxWait));
            Assert.Equal(total, threads);
        }
    }

    [Fact]
    public async Task Steady_urgent_work_does_not_starve_paused_observers()
    {
        using var timer = new EventLoop("timer");
        var (observers, hasRun) = (new ObserverThreads(timer, ThreadStarter.Instance, hasRoom: () => false), new TaskCompletionSource());
        var outcome = hasRun.Task.WaitAsync(MaxWait);
        for (var i = 0; i < 20; i++) RunAgain();

        observers.RunAfterPause(hasRun.SetResult);

        await outcome;

        void RunAgain()
        {
            if (!outcome.IsCompleted) observers.Run(RunAgain);
        }
    }

    [Fact]
    public void Failed_start_is_a_shortage_for_five_seconds()
    {
        var now = 0L;
        var starter = new ThreadStarter(_ => throw new InsufficientMemoryException(), () => now);
        Assert.Equal(Headroom.Unlimited, starter.Headroom);

        new ObserverThreads(new HistoricalScheduler(), starter, hasRoom: () => true).Run(() => { });

        now = 4_999;
        Assert.Contains("short of threads", starter.Headroom.FindShortage(Headroom.AfterSubscriber));
        now = 5_000;
        Assert.Equal(Headroom.Unlimited, starter.Headroom);
    }

    [Theory]
    [InlineData(128, 24, false)]
    [InlineData(127, 24, true)]
    [InlineData(128, 23, true)]
    public void Subscriber_is_refused_only_below_the_reserve(int descriptors, int threads, bool isRefused) =>
        Assert.Equal(isRefused, new Headroom(descriptors, threads).FindShortage(Headroom.AfterSubscriber) is not null);

    [Theory]
    [InlineData("0::/pod/service", "pod", "50", 10)]
    [InlineData("8:pids:/container", "pids", "50", 10)]
    [InlineData("0::/", "", "max", 70)]
    public void Headroom_is_what_the_nearest_limit_leaves(string membership, string limitedGroup, string max, int freeThreads)
    {
        var root = Directory.CreateTempSubdirectory();
        Write("proc/self", "limits", "Max processes   100   unlimited   processes\nMax open files   256   4096   files");
        Write("proc/self", "status", "FDSize:\t256\nThreads:\t30");
        Write("proc/self", "cgroup", membership);
        Write("proc/self/fd", "0", "");
        Write($"sys/fs/cgroup/{limitedGroup}", "pids.max", max);
        Write($"sys/fs/cgroup/{limitedGroup}", "pids.current", "40");

        var headroom = ProcessHeadroom.Measure(root.FullName);
        root.Delete(recursive: true);

        Assert.Equal(new(Descriptors: 255, freeThreads), headroom);

        void Write(string folder, string name, string text) =>
            File.WriteAllText(Path.Join(root.CreateSubdirectory(folder).FullName, name), text);
    }
}

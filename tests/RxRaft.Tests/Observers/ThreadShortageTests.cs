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
        var observers = new ObserverThreads(timer, Start, hasRoom: () => true);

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
        var observers = new ObserverThreads(new HistoricalScheduler(), Start, Refuse);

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

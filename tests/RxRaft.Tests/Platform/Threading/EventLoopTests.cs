using System.Collections.Generic;
using System.Diagnostics;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>All work runs on one thread, one item at a time, in the order of its due times.</summary>
public sealed class EventLoopTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Work_runs_in_the_order_of_its_due_times_on_one_thread_outside_the_pool()
    {
        using var scheduler = new EventLoop("test");
        var runs = new List<(string Name, int Thread, bool IsPoolThread)>();
        var (cancelledHasRun, schedulingTime) = (false, new Stopwatch());
        do                                              // again if the computer was too busy to schedule everything in time
        {
            runs.Clear();
            cancelledHasRun = false;
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            schedulingTime.Restart();
            scheduler.Schedule(TimeSpan.FromMilliseconds(60), () => Run("third", done));
            scheduler.Schedule(TimeSpan.FromMilliseconds(30), () => Run("second", done));
            scheduler.Schedule(TimeSpan.FromMilliseconds(45), () => cancelledHasRun = true).Dispose();
            scheduler.Schedule(() => Run("first", done));
            schedulingTime.Stop();
            await done.Task.WaitAsync(Timeout);
        } while (schedulingTime.ElapsedMilliseconds > 20);

        Assert.Equal(["first", "second", "third"], runs.ConvertAll(run => run.Name));
        Assert.All(runs, run => Assert.Equal((runs[0].Thread, false), (run.Thread, run.IsPoolThread)));
        Assert.False(cancelledHasRun);

        void Run(string name, TaskCompletionSource done)
        {
            runs.Add((name, Environment.CurrentManagedThreadId, Thread.CurrentThread.IsThreadPoolThread));
            if (runs.Count == 3) done.SetResult();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Timer_does_not_fire_early(bool useBootTime)
    {
        using var scheduler = new EventLoop("test", useBootTime ? BootTimeTimer.TryCreate() : null);
        var stopwatch = scheduler.StartStopwatch();
        var firedAt = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);

        scheduler.Schedule(TimeSpan.FromMilliseconds(25), () => firedAt.SetResult(stopwatch.Elapsed));

        Assert.True(await firedAt.Task.WaitAsync(Timeout) >= TimeSpan.FromMilliseconds(24.9));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sleeping_thread_is_woken_for_work_with_an_earlier_due_time(bool useBootTime)
    {
        using var scheduler = new EventLoop("test", useBootTime ? BootTimeTimer.TryCreate() : null);
        var asleep = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var fired  = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        scheduler.Schedule(TimeSpan.FromHours(1), () => fired.SetException(new InvalidOperationException("an hour has passed")));
        scheduler.Schedule(() => asleep.SetResult());
        await asleep.Task;
        scheduler.Schedule(TimeSpan.FromMilliseconds(1), () => fired.SetResult());

        await fired.Task.WaitAsync(Timeout);
    }

    [Fact]
    public async Task Disposed_scheduler_runs_nothing()
    {
        var scheduler = new EventLoop("test");
        var disposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var runs = 0;

        scheduler.Schedule(() => { scheduler.Dispose(); disposed.SetResult(); });
        scheduler.Schedule(TimeSpan.FromMilliseconds(1), () => runs++);
        await disposed.Task.WaitAsync(Timeout);
        scheduler.Schedule(() => runs++);

        Assert.Equal(0, runs);
    }
}

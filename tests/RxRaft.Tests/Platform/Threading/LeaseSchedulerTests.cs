using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class LeaseSchedulerTests
{
    [Fact]
    public async Task Timer_fires_on_the_named_thread_and_not_before_its_time()
    {
        using var scheduler = new LeaseScheduler("leases");
        var fired = new TaskCompletionSource<(string? Thread, IScheduler Scheduler, TimeSpan After)>();
        var stopwatch = scheduler.StartStopwatch();

        scheduler.Schedule(0, TimeSpan.FromMilliseconds(20), (current, _) =>
        {
            fired.SetResult((Thread.CurrentThread.Name, current, stopwatch.Elapsed));
            return Disposable.Empty;
        });

        var timer = await fired.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("leases", timer.Thread);
        Assert.Same(scheduler, timer.Scheduler);
        Assert.True(timer.After >= TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public void Stopwatch_is_the_clock_of_nodes_also_through_the_interface()
    {
        using var scheduler = new LeaseScheduler("leases");

        Assert.IsType(NodeClock.Start(Scheduler.Default).GetType(), ((IScheduler)scheduler).StartStopwatch());
    }
}

using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft.Tests;

public sealed class SchedulerLayerTests
{
    [Fact]
    public void Periodic_timer_that_is_never_disposed_does_not_keep_its_simulation_in_memory()
    {
        var time = RunAndAbandonTimer();

        GC.Collect();

        Assert.False(time.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference RunAndAbandonTimer()
    {
        var (time, ticks) = (new HistoricalScheduler(), 0);
        Observable.Interval(TimeSpan.FromSeconds(1), new PlainLayer(time)).Subscribe(_ => ticks++);
        time.AdvanceBy(TimeSpan.FromSeconds(3));
        Assert.Equal(3, ticks);
        return new(time);
    }

    private sealed class PlainLayer(IScheduler inner) : SchedulerLayer(inner)
    {
        protected override IDisposable Enqueue(IWork work, TimeSpan? delay) => PassOn(work, delay);
    }
}

namespace RxRaft.Testing;

/// <summary>The scheduler that services inject. Each of its timers is a wait of the work that has started it.</summary>
/// <param name="process">The process.</param>
/// <param name="getWallClockOffset">Returns by how much a fault has set the wall clock ahead.</param>
internal sealed class ServiceScheduler(VirtualProcess process, Func<TimeSpan> getWallClockOffset) : SchedulerLayer(process.Scheduler)
{
    public override DateTimeOffset Now => Inner.Now + getWallClockOffset();

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay)
    {
        var waiting = process.CurrentWork;
        if (delay is not { } length) return waiting.Scheduler.Schedule(work, static (_, due) => due.Run());

        process.Observer?.OnTimerStarted(waiting, length);
        return waiting.Scheduler.Schedule(work, length, static (_, due) => due.Run());
    }
}

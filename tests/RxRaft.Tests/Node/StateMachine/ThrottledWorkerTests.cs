using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class ThrottledWorkerTests
{
    private readonly TestScheduler scheduler = new();

    [Theory]
    [InlineData(false, false, 30), InlineData(true, false, 30), InlineData(false, true, 0)]
    public void Pause_delays_all_but_urgent_work(bool isRequestedBefore, bool isUrgent, int expectedSeconds)
    {
        using var worker = new ThrottledWorker(scheduler, scheduler) { MinDelay = TimeSpan.FromSeconds(1) };
        var startedAt = -1L;

        if (isRequestedBefore) Request();
        worker.Pause(TimeSpan.FromSeconds(30));
        if (!isRequestedBefore) Request();
        scheduler.Start();

        Assert.Equal(expectedSeconds, startedAt);

        void Request() => worker.Enqueue(() => startedAt = scheduler.Clock / TimeSpan.TicksPerSecond, isUrgent);
    }

    [Fact]
    public void Pause_that_begins_during_a_run_delays_the_next_run()
    {
        using var worker = new ThrottledWorker(scheduler, scheduler);
        var startedAt = -1L;

        worker.Enqueue(PauseAndRequest, skipsPause: false);
        scheduler.Start();

        Assert.Equal(30, startedAt);

        void PauseAndRequest()
        {
            worker.Pause(TimeSpan.FromSeconds(30));
            worker.Enqueue(() => startedAt = scheduler.Clock / TimeSpan.TicksPerSecond, skipsPause: false);
        }
    }
}

using System.Collections.Generic;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class StallWatchTests
{
    [Theory]
    [InlineData(true, 30)]
    [InlineData(false, 50)]
    public void Work_that_begins_during_a_check_is_neither_missed_nor_delays_the_next_check(bool findsWork, long secondCheck)
    {
        var (scheduler, times) = (new TestScheduler(), new List<long>());
        StallWatch? watch = null;
        watch = new(scheduler, () =>
        {
            times.Add(scheduler.Clock / TimeSpan.TicksPerMillisecond);
            if (times.Count > 1) return false;

            watch!.Start();
            return findsWork;
        });

        watch.Start();
        scheduler.Start();

        Assert.Equal([25, secondCheck], times);
    }
}

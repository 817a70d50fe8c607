using System.Collections.Generic;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>How masses of observers and costly queries leave time for other work.</summary>
public sealed class SharedThreadsTests
{
    private readonly HistoricalScheduler clock = new();

    private TimeSpan Elapsed => clock.Now - DateTimeOffset.MinValue;

    [Fact]
    public void Other_work_waits_for_only_one_action_of_a_fair_share()
    {
        var (threads, order) = (new OneThread(clock), new List<string>());
        var share = threads.CreateFairShare();
        for (var i = 0; i < 3; i++) share.Run(() => order.Add("observer"));
        threads.Run(() => order.Add("renewal"));

        clock.Start();

        Assert.Equal(["observer", "renewal", "observer", "observer"], order);
    }

    [Theory]
    [InlineData(false, 60)]
    [InlineData(true, 20)]
    public void Paced_work_takes_a_third_of_the_time_unless_it_is_exempt(bool isExempt, double period)
    {
        var (paced, starts) = (new PacedScheduler(new OneThread(clock), () => new(Elapsed)), new List<double>());

        paced.Run(Work);
        clock.Start();

        Assert.Equal([0, period, 2 * period], starts);

        void Work()
        {
            starts.Add(Elapsed.TotalMilliseconds);
            if (starts.Count < 3) paced.Run(Work);
            if (isExempt) paced.EndPacedWork();
            clock.Sleep(TimeSpan.FromMilliseconds(20));
        }
    }

    private sealed class OneThread(IScheduler clock) : ObserverScheduler
    {
        public override bool IsConcurrent => true;

        public override IScheduler Timer => clock;

        public override void Run(Action action) => clock.Schedule(action);
    }
}

using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>When a state is measured. Here a state is just its size, a walk takes a second, and the limit is 1,000.</summary>
public sealed class StateMeterTests : IDisposable
{
    private readonly TestScheduler scheduler = new();
    private readonly List<long> walked = [];
    private readonly StateMemory memory = new(maxBytes: 1_000, long.MaxValue, report: _ => { });
    private readonly StateMeter<long> meter;
    private Action<long> duringWalk = _ => { };

    public StateMeterTests() => meter = new("", Walk, memory, scheduler, scheduler);

    public void Dispose() => meter.Dispose();

    [Fact]
    public void State_that_does_not_change_is_measured_once()
    {
        Change(to: 100, allocated: 100, thenSeconds: 1_000);

        Assert.Equal([100], walked);
    }

    [Fact]
    public void Walks_far_from_the_limit_take_a_hundredth_of_the_time()
    {
        for (var i = 0; i < 100; i++) Change(to: i, allocated: 1, thenSeconds: 10);

        Assert.Equal(10, walked.Count);
    }

    [Fact]
    public void Fast_growth_is_measured_without_a_pause()
    {
        Change(to: 100, allocated: 100, thenSeconds: 2);
        Change(to: 700, allocated: 600, thenSeconds: 2);

        Assert.Equal(700, memory.Total);
    }

    [Fact]
    public void Garbage_does_not_count_and_causes_walks_for_a_fifth_of_the_time()
    {
        for (var i = 0; i < 50; i++) Change(to: 100, allocated: 1_000_000, thenSeconds: 2);

        Assert.Equal(100, memory.Total);
        Assert.InRange(walked.Count, 15, 22);
    }

    [Theory]
    [InlineData(200, true), InlineData(1_000_000, false)]
    public void Meter_is_outrun_until_the_next_walk_if_earlier_allocations_were_growth(long allocatedBefore, bool isOutrun)
    {
        Change(to: 100, allocatedBefore, thenSeconds: 2);

        meter.OnChanged(100, newBytes: 4_000);
        Assert.Equal(isOutrun, meter.IsOutrun);

        scheduler.AdvanceBy(2 * TimeSpan.TicksPerSecond);
        Assert.False(meter.IsOutrun);
    }

    [Fact]
    public void Removal_at_the_limit_is_noticed_soon()
    {
        Change(to: 1_000, allocated: 1_000, thenSeconds: 2);
        Change(to: 10, allocated: 1, thenSeconds: 5);

        Assert.Equal(10, memory.Total);
    }

    [Theory]
    [InlineData(100, 29, false), InlineData(100, 32, true), InlineData(900, 2, true)]
    public void Restored_state_waits_for_ten_times_its_restore_unless_it_may_be_near_the_limit(long size, int seconds, bool isMeasured)
    {
        meter.OnRestored(size, newBytes: size, TimeSpan.FromSeconds(3));
        Change(to: size, allocated: 1, seconds);

        Assert.Equal(isMeasured, walked.Count > 0);
    }

    [Theory]
    [InlineData(900, false), InlineData(2_000, true)]
    public void Commands_wait_for_the_first_walk_if_a_restored_state_may_be_above_the_limit(long maxSize, bool isOutrun)
    {
        meter.OnRestored(500, maxSize, TimeSpan.FromSeconds(3));
        Assert.Equal(isOutrun, meter.IsOutrun);

        scheduler.AdvanceBy(2 * TimeSpan.TicksPerSecond);
        Assert.False(meter.IsOutrun);
    }

    [Fact]
    public void Commands_wait_for_the_walk_of_a_state_that_was_restored_during_an_earlier_walk()
    {
        List<bool> wasOutrun = [];
        duringWalk = state =>
        {
            wasOutrun.Add(meter.IsOutrun);
            if (state == 100) meter.OnRestored(500, newBytes: 2_000, TimeSpan.FromSeconds(3));
        };

        Change(to: 100, allocated: 1_000_000, thenSeconds: 10);

        Assert.Equal([false, true], wasOutrun);
        Assert.False(meter.IsOutrun);
    }

    [Fact]
    public void Walk_that_fails_keeps_the_last_size()
    {
        Change(to: 100, allocated: 100, thenSeconds: 200);
        Change(to: -1, allocated: 1, thenSeconds: 200);

        Assert.Equal((2, 100), (walked.Count, memory.Total));
    }

    [Fact]
    public void Command_that_refers_to_a_large_object_is_measured_soon_although_it_allocates_little()
    {
        var (text, walks) = (new string('x', 1_000), 0);
        using var shared = new StateMeter<object?>("", _ => ++walks, memory, scheduler, scheduler);
        shared.OnChanged(text, newBytes: 1);
        scheduler.AdvanceBy(TimeSpan.TicksPerMillisecond);

        shared.OnChanged((text, text), newBytes: 1);
        shared.OfferSample(before: text, after: (text, text), commands: 1, newBytes: 1);
        scheduler.AdvanceBy(TimeSpan.TicksPerSecond / 10);

        Assert.Equal(2, walks);
    }

    [Fact]
    public void Command_that_always_follows_a_small_one_is_sampled_too()
    {
        var (text, walks) = (new string('x', 1_000), 0);
        using var shared = new StateMeter<object?>("", _ => ++walks, memory, scheduler, scheduler);
        shared.OnChanged(text, newBytes: 1);

        for (var request = 0; request < 9; request++)
        {
            scheduler.AdvanceBy(TimeSpan.TicksPerSecond / 10);
            shared.OnChanged(text, newBytes: 1);
            shared.OfferSample(before: text, after: text, commands: 1, newBytes: 1);
            shared.OfferSample(before: text, after: (text, text), commands: 1, newBytes: 1);
        }

        Assert.InRange(walks, 2, 9);
    }

    [Fact]
    public void Quick_sample_keeps_no_old_state_during_the_pause()
    {
        using var shared = new StateMeter<object>("", _ => 1, memory, scheduler, scheduler);
        Offer();
        scheduler.AdvanceBy(TimeSpan.TicksPerMillisecond);

        var old = Offer();
        scheduler.AdvanceBy(TimeSpan.TicksPerMillisecond);

        GC.Collect();
        Assert.False(old.IsAlive);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Offer()
        {
            var before = new string('x', 10);
            shared.OfferSample(before, after: "", commands: 1, newBytes: 1);
            return new(before);
        }
    }

    [Fact]
    public void Default_limit_is_a_quarter_of_the_memory() =>
        Assert.Equal(200, new StateMemory(maxBytes: null, memoryBytes: 800, report: _ => { }).Limit);

    private long Walk(long state)
    {
        walked.Add(state);
        duringWalk(state);
        scheduler.Sleep(TimeSpan.TicksPerSecond);
        return state >= 0 ? state : throw new InvalidOperationException();
    }

    private void Change(long to, long allocated, int thenSeconds)
    {
        meter.OnChanged(to, allocated);
        scheduler.AdvanceBy(thenSeconds * TimeSpan.TicksPerSecond);
    }
}

using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>What an observer gets, and what it skips, when it has a thread of its own. The test is that thread.</summary>
public sealed class ObserverQueueTests
{
    private readonly ManualThreads threads = new();
    private readonly List<int> values = [];

    [Fact]
    public void Fast_observer_gets_every_value_and_then_the_error()
    {
        var seenAtError = 0;
        using var queue = Start(new(), Observer.Create<int>(values.Add, _ => seenAtError = values.Count));

        foreach (var value in new[] { 1, 2 }) queue.Add(value);
        queue.Add(3);
        queue.End(new InvalidOperationException());
        queue.Add(4);
        threads.RunAll();

        Assert.Equal([1, 2, 3], values);
        Assert.Equal(3, seenAtError);
    }

    [Fact]
    public void Slow_observer_skips_to_the_latest_value_but_gets_the_last_loss()
    {
        using var queue = Start(new() { IsLoss = value => value < 0 }, Observer.Create<int>(value =>
        {
            values.Add(value);
            if (value == 1) threads.Milliseconds += 101;
        }));

        foreach (var value in new[] { 1, -1, 2, -2, 3, 4 }) queue.Add(value);
        threads.RunAll();

        Assert.Equal([1, -2, 4], values);
    }

    [Fact]
    public void Slow_observer_of_events_skips_none()
    {
        using var queue = Start(new() { SkipsWhenSlow = false }, Observer.Create<int>(value =>
        {
            values.Add(value);
            threads.Milliseconds += 1_000;
        }));

        foreach (var value in new[] { 1, 2, 3 }) queue.Add(value);
        threads.RunAll();

        Assert.Equal([1, 2, 3], values);
    }

    [Fact]
    public void Values_that_wait_are_bounded()
    {
        using var queue = Start(new() { IsLoss = value => value == 7 });

        for (var value = 0; value <= ObserverQueue<int>.Capacity; value++) queue.Add(value);
        threads.RunAll();

        Assert.Equal([7, ObserverQueue<int>.Capacity], values);
    }

    [Fact]
    public void Replaceable_value_gives_way_to_the_next_one()
    {
        using var queue = Start(new() { IsReplaceable = value => value % 10 != 0 });

        foreach (var value in new[] { 1, 2, 10, 11, 20, 21, 22 }) queue.Add(value);
        threads.RunAll();

        Assert.Equal([10, 20, 22], values);
    }

    [Fact]
    public void Frequent_values_wake_a_thread_at_once_only_after_a_silence()
    {
        using var queue = Start(new() { IsFrequent = true });

        for (var value = 0; value < 100; value++)
        {
            queue.Add(value);
            threads.RunNext();
        }

        Assert.Equal((100, 1), (values.Count, threads.UrgentCount));
        threads.RunAll();
        queue.Add(100);
        Assert.Equal(2, threads.UrgentCount);
    }

    [Fact]
    public void Observer_gets_nothing_after_it_has_unsubscribed()
    {
        var queue = Start(new(), Observer.Create<int>(values.Add, () => values.Add(-1)));
        queue.Add(1);
        queue.End(error: null);

        queue.Dispose();
        threads.RunAll();

        Assert.Empty(values);
    }

    private ObserverQueue<int> Start(DeliveryRules<int> rules, IObserver<int>? observer = null)
    {
        var queue = new ObserverQueue<int>(observer ?? Observer.Create<int>(values.Add), threads, rules);
        queue.Start();
        return queue;
    }

    private sealed class ManualThreads : ObserverScheduler
    {
        private readonly Queue<Action> actions = new();

        public int UrgentCount { get; private set; }

        public long Milliseconds { get; set; }

        public override long TickCount => Milliseconds;

        public override bool IsConcurrent => true;

        public override IScheduler Timer => throw new NotSupportedException();

        public override void Run(Action action)
        {
            UrgentCount++;
            actions.Enqueue(action);
        }

        public override void RunAfterPause(Action action) => actions.Enqueue(action);

        public void RunNext() => actions.Dequeue()();

        public void RunAll()
        {
            while (actions.Count > 0) RunNext();
        }
    }
}

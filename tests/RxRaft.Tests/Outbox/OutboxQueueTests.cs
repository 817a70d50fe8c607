using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

public sealed class OutboxQueueTests
{
    private readonly OutboxQueue<int> queue = new(OutboxSettings.Default);
    private Outbox<int> outbox = new("test");
    private MonotonicTime now = MonotonicTime.Zero;
    private ulong index;

    /// <remarks>Looking at each item after each command would be a billion steps, which takes minutes.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Backlog_of_failed_and_blocked_items_costs_no_time_per_command()
    {
        outbox = new("test", [.. Enumerable.Range(0, 100_000).Select(i =>
            new OutboxItem<int>($"test-0-{i}-0", i, Group: i % 2 == 0 ? "blocked" : null, default))]);
        queue.Update(outbox);
        while (queue.Take(now) is { } entry) queue.Fail(entry, "down", now);

        var start = Environment.TickCount64;
        for (var i = 0; i < 10_000; i++)
        {
            Add(-i);
            Finish(queue.Take(now)!);
            Assert.Null(queue.Take(now));
            Assert.InRange(Environment.TickCount64 - start, 0, 20_000);
        }

        Assert.Equal(100_000, outbox.Items.Count);
    }

    [Fact]
    public void Receiver_that_is_down_gets_100_retries_per_second_and_a_first_failure_does_not_wait_behind_them()
    {
        for (var i = 0; i < 200; i++) Add(i);
        FailFor(seconds: 4);
        Add(-1);
        var failed = FailFor(seconds: 2);

        Assert.InRange(failed.Count, 100, 202);
        Assert.Equal(2, failed.Count(value => value == -1));
    }

    [Fact]
    public void Retries_that_hang_leave_room_for_new_items()
    {
        for (var i = 0; i < 100; i++) Add(i);
        FailFor(seconds: 0.5);
        now += TimeSpan.FromMinutes(1);

        Assert.Equal(8, TakeAll().Count);
        Add(-1);
        Assert.Equal(-1, Assert.Single(TakeAll()).Item.Value);
    }

    [Fact]
    public void Items_that_other_commands_remove_are_skipped_and_their_group_keeps_its_order()
    {
        Add(0, "group");
        var running = queue.Take(now)!;
        Remove(running.Item.Key);
        for (var i = 1; i <= 3000; i++)
        {
            Add(i, "group");
            if (i % 1000 != 0) Remove(outbox.Items[^1].Key);
        }

        Assert.Null(queue.Take(now));
        var order = new List<int>();
        for (Finish(running); TakeAll() is [var only]; Finish(only)) order.Add(only.Item.Value);
        Assert.Equal([1000, 2000, 3000], order);
    }

    [Fact]
    public void Items_of_an_older_outbox_that_replaces_the_current_one_are_found()
    {
        Add(1);
        var older = outbox;
        Finish(queue.Take(now)!);
        queue.Update(outbox = older);

        Assert.Equal(1, Assert.Single(TakeAll()).Item.Value);
    }

    private void Add(int value, string? group = null) => queue.Update(outbox = outbox.Add(value, OutboxTests.At(1, ++index), group));

    private void Remove(string key) => queue.Update(outbox = outbox.Remove(key));

    private void Finish(OutboxQueue<int>.Entry entry)
    {
        Remove(entry.Item.Key);
        queue.Complete(entry);
    }

    private List<OutboxQueue<int>.Entry> TakeAll()
    {
        var taken = new List<OutboxQueue<int>.Entry>();
        while (queue.Take(now) is { } entry) taken.Add(entry);
        return taken;
    }

    private List<int> FailFor(double seconds)
    {
        var failed = new List<int>();
        for (var end = now + TimeSpan.FromSeconds(seconds); now < end; now += TimeSpan.FromMilliseconds(1))
            while (queue.Take(now) is { } entry)
            {
                failed.Add(entry.Item.Value);
                queue.Fail(entry, "down", now);
            }

        return failed;
    }
}

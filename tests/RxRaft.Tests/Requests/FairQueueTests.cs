using System.Collections.Generic;

namespace RxRaft.Tests;

public sealed class FairQueueTests
{
    [Fact]
    public void Senders_take_turns_and_unwanted_items_are_skipped()
    {
        var (queue, taken) = (new FairQueue<char, string>(item => item != "a2"), new List<string>());
        foreach (var item in "a1 a2 a3 a4 b1 b2 c1".Split(' ')) queue.Enqueue(item[0], item);

        for (; queue.TryPeek(out var item); queue.Dequeue()) taken.Add(item);

        Assert.Equal(("a1 b1 c1 a3 b2 a4", true), (string.Join(' ', taken), queue.IsEmpty));
    }

    [Fact]
    public void Unwanted_items_do_not_pile_up_behind_one_that_is_wanted()
    {
        var queue = new FairQueue<char, int>(item => item == 0);

        for (var item = 0; item < 10_000; item++) queue.Enqueue('a', item);

        Assert.InRange(queue.CountItems('a'), 1, 100);
    }
}

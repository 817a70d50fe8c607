using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

public sealed class PagedQueueTests
{
    [Fact]
    public void Items_stay_in_order_across_pages() => Gen.Int[-12, 12].Array.Sample(changes =>
    {
        var (queue, expected) = (new PagedQueue<int>(pageBits: 2), new List<int>());
        foreach (var change in changes)
        {
            int[] added = [.. Enumerable.Range((int)queue.End, Math.Max(0, change))];
            queue.Add(added);
            expected.AddRange(added);
            var removed = Math.Clamp(-change, 0, expected.Count);
            queue.RemoveFirst(removed);
            expected.RemoveRange(0, removed);

            Assert.Equal(expected, queue.GetPieces(queue.Start, queue.End).SelectMany(piece => piece));
        }
    });

    [Fact]
    public void Emptied_page_is_reused()
    {
        var queue = new PagedQueue<int>(pageBits: 1);
        queue.Add([1, 2]);
        var page = queue.GetPieces(0, 2)[0].Array;

        queue.RemoveFirst(2);
        queue.Add([3]);

        Assert.Same(page, queue.GetPieces(2, 3)[0].Array);
    }
}

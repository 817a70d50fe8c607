using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft.Tests;

/// <summary>An observer gets the latest value first, and then every later one.</summary>
public sealed class LatestValueSubjectTests
{
    private readonly LatestValueSubject<int> subject = new(0);

    [Fact]
    public void Observer_gets_the_latest_value_and_then_every_later_one()
    {
        Publish(1);
        var values = Subscribe();
        Publish(2, 3);
        Publish(4);

        Assert.Equal([1, 2, 3, 4], values);
    }

    [Fact]
    public void Last_value_without_observers_is_the_latest_one_even_after_completion()
    {
        Publish(1, 2, 3);
        Assert.Equal([3], Subscribe());
        subject.Complete();

        Assert.Equal([3], Subscribe());
    }

    [Fact]
    public void Observer_that_subscribes_within_a_callback_gets_the_current_value_and_the_rest()
    {
        var values = new List<int>();
        subject.Where(value => value == 2).Subscribe(_ => subject.Subscribe(values.Add));
        Publish(1, 2, 3, 4);

        Assert.Equal([2, 3, 4], values);
    }

    [Fact]
    public void Observer_that_throws_while_it_subscribes_is_removed()
    {
        Assert.Throws<InvalidOperationException>(() =>
            subject.Subscribe(_ => throw new InvalidOperationException("observer")));

        Publish(1, 2);

        Assert.Equal([2], Subscribe());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Observers_miss_no_value_when_they_subscribe_while_values_are_published()
    {
        var stopped = false;
        var publisher = new Thread(() =>
        {
            for (var next = 1; !Volatile.Read(ref stopped); next += 3) Publish(next, next + 1, next + 2);
        });
        publisher.IsBackground = true;
        publisher.Start();

        try
        {
            for (var subscription = 0; subscription < 2_000; subscription++)
            {
                var values = subject.Take(8).ToList().Timeout(TimeSpan.FromSeconds(30)).Wait();
                Assert.Equal(Enumerable.Range(values[0], 8), values);
            }
        }
        finally
        {
            Volatile.Write(ref stopped, true);
        }
    }

    private List<int> Subscribe()
    {
        var values = new List<int>();
        subject.Subscribe(values.Add);
        return values;
    }

    private void Publish(params int[] values)
    {
        foreach (var value in values) subject.Publish(value);
    }
}

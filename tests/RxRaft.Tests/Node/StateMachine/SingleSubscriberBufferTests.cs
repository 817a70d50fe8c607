using System.Collections.Generic;
using System.Linq;
using System.Reactive;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Values are buffered until the only subscriber arrives, and their order is kept.</summary>
public sealed class SingleSubscriberBufferTests
{
    private readonly SingleSubscriberBuffer<int> buffer = new();
    private readonly List<int> received = [];

    [Fact]
    public void Subscriber_gets_the_buffered_values_and_then_the_later_ones()
    {
        buffer.OnNext(1);
        buffer.OnNext(2);
        using var _ = buffer.Subscribe(received.Add);
        buffer.OnNext(3);

        Assert.Equal([1, 2, 3], received);
    }

    [Fact]
    public void Value_that_arrives_while_buffered_values_are_delivered_follows_them()
    {
        buffer.OnNext(1);
        buffer.OnNext(2);

        using var _ = buffer.Subscribe(value =>
        {
            received.Add(value);
            if (value < 3) buffer.OnNext(value + 10);
        });

        Assert.Equal([1, 2, 11, 12], received);
    }

    [Fact]
    public void Second_subscriber_is_rejected()
    {
        using var first = buffer.Subscribe(received.Add);

        Assert.Throws<InvalidOperationException>(() => buffer.Subscribe(received.Add));
    }

    [Fact]
    public void Values_are_dropped_and_subscribers_rejected_after_the_subscriber_has_left()
    {
        buffer.Subscribe(received.Add).Dispose();
        buffer.OnNext(1);

        Assert.Empty(received);
        Assert.Throws<InvalidOperationException>(() => buffer.Subscribe(received.Add));
    }

    [Fact]
    public void Error_or_completion_of_the_source_does_not_reach_the_subscriber()
    {
        var ended = false;
        using var _ = buffer.Subscribe(Observer.Create<int>(received.Add, _ => ended = true, () => ended = true));

        buffer.OnError(new InvalidOperationException());
        buffer.OnCompleted();
        buffer.OnNext(1);

        Assert.Equal([1], received);
        Assert.False(ended);
    }

    [Fact]
    public async Task No_value_is_lost_or_repeated_when_the_subscriber_arrives_during_writes()
    {
        var writers = Enumerable.Range(0, 4).Select(writer => Task.Run(() =>
        {
            for (var n = 0; n < 1_000; n++) buffer.OnNext(writer * 1_000 + n);
        })).ToArray();
        using var _ = buffer.Subscribe(received.Add);
        await Task.WhenAll(writers).WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(Enumerable.Range(0, 4_000), received.Order());
        Assert.Equal(Enumerable.Range(0, 1_000), received.Where(value => value < 1_000));       // the first writer's values, in order
    }
}

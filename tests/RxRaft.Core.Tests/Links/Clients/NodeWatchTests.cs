using RxRaft.Links;
using static RxRaft.Links.LinkUrgency;
using static RxRaft.Links.WatchEffect;

namespace RxRaft.Tests;

public sealed class NodeWatchTests
{
    private static readonly Traffic Answered = new() { BytesReceived = 1 };

    private readonly ReducerRun<NodeWatch, WatchInput, WatchEffect> run =
        new(NodeWatch.Start(silenceTimeout: Ms(400), keepAliveInterval: Ms(3_050), Time(0)), new(Traffic.None, Urgent));

    [Fact]
    public void Silent_node_gets_three_pings_before_the_timeout()
    {
        Assert.Equal([(100, Ping), (200, Ping), (300, Ping), (400, TimeOut)], run.WaitUntil(400));
    }

    [Fact]
    public void Any_byte_restarts_the_timeout()
    {
        run.WaitUntil(300);

        Assert.Equal((800, TimeOut), run.WaitUntil(800, () => new(Answered, Urgent)).Find(step => step.Effect != Ping));
    }

    [Fact]
    public void Standby_link_is_only_kept_alive()
    {
        Assert.Equal([(3_050, Ping), (6_100, Ping)], run.WaitUntil(7_000, () => new(Answered, Standby)));
    }

    [Fact]
    public void Idle_link_is_checked_after_two_timeouts()
    {
        Assert.Equal(
            [(900, Ping), (1_000, Ping), (1_100, Ping), (1_200, Ping), (1_300, TimeOut)],
            run.WaitUntil(1_300, () => new(Answered, Idle)));
    }

    [Fact]
    public void Replies_replace_the_pings_of_an_idle_link()
    {
        Assert.Empty(run.WaitUntil(3_000, () => new(new() { BatchesSent = CountCalls(), BytesReceived = CountCalls() }, Idle)));

        long CountCalls() => 1 + (long)run.Now / 700;
    }

    [Fact]
    public void Message_without_an_answer_starts_a_whole_timeout()
    {
        run.WaitUntil(2_000, () => new(Answered, Standby));

        var effects = run.WaitUntil(2_500, () => new(Answered with { BatchesSent = 1 }, Standby));

        Assert.Equal((2_500, TimeOut), effects.Find(step => step.Effect != Ping));
    }
}

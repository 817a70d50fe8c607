using RxRaft.Links;
using static RxRaft.Links.WatchEffect;

namespace RxRaft.Tests;

public sealed class NodeWatchTests
{
    private readonly ReducerRun<NodeWatch, Traffic, WatchEffect> run = new(NodeWatch.Start(Ms(400), Time(0)), Traffic.None);

    [Fact]
    public void Silent_node_gets_three_pings_before_the_timeout()
    {
        Assert.Equal([(100, Ping), (200, Ping), (300, Ping), (400, TimeOut)], run.WaitUntil(400));
    }

    [Fact]
    public void Any_byte_restarts_the_timeout()
    {
        run.WaitUntil(300);

        Assert.Equal(800, run.WaitUntil(800, () => new() { BytesReceived = 1 }).Find(step => step.Effect == TimeOut).Time);
    }
}

using RxRaft.Links;
using static RxRaft.Links.InboundEffect;

namespace RxRaft.Tests;

public sealed class InboundLinkTests
{
    private readonly ReducerRun<InboundLink, Traffic, InboundEffect> run =
        new(new(PeerLinkTests.Settings, Liveness.Start(Ms(50), Time(0))), Traffic.None);

    [Fact]
    public void Bytes_get_one_pong_and_silence_gets_none()
    {
        Assert.Equal([(50, new Pong(IsBusy: false))], run.WaitUntil(9_000, () => new() { BytesReceived = 1 }));
    }

    [Fact]
    public void Busy_reader_does_not_stop_the_pongs()
    {
        Assert.Equal([new Pong(IsBusy: false)], run.When(new() { IsReaderBehind = true }));
    }

    [Fact]
    public void Pongs_do_not_pile_up()
    {
        Assert.Empty(run.When(new() { BytesReceived = 1, IsWriting = true }));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Link_is_busy_if_every_read_has_ended_within_a_frame(int wholeReads, bool isBusy)
    {
        Assert.Equal([new Pong(isBusy)], run.When(new() { BytesReceived = 1, IsWithinFrame = true, WholeReads = wholeReads }));
    }

    [Fact]
    public void Silence_within_a_frame_times_out()
    {
        Assert.True(run.WaitUntil(3_000, () => new() { IsWithinFrame = true }) is [(3_000, TimeOut)]);
    }
}

using RxRaft.Links;
using static RxRaft.Links.InboundEffect;

namespace RxRaft.Tests;

public sealed class InboundLinkTests
{
    private readonly ReducerRun<InboundLink, InboundInput, InboundEffect> run =
        new(InboundLink.Start(PeerLinkTests.Settings, Time(0)), Tick(Traffic.None));

    [Fact]
    public void Bytes_get_one_pong_and_silence_gets_none()
    {
        Assert.Equal([(200, new Pong(IsBusy: false))], run.WaitUntil(9_000, () => Tick(new() { BytesReceived = 1 })));
    }

    [Fact]
    public void Busy_reader_does_not_stop_the_pongs()
    {
        Assert.Equal([new Pong(IsBusy: false)], run.When(Tick(new() { IsReaderBehind = true })));
    }

    [Fact]
    public void Pongs_do_not_pile_up()
    {
        Assert.Empty(run.When(Tick(new() { BytesReceived = 1, IsWriting = true })));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Link_is_busy_if_every_read_has_ended_within_a_frame(int wholeReads, bool isBusy)
    {
        Assert.Equal([new Pong(isBusy)], run.When(Tick(new() { BytesReceived = 1, IsWithinFrame = true, WholeReads = wholeReads })));
    }

    [Fact]
    public void Pongs_are_frequent_only_while_a_frame_arrives()
    {
        run.Given(new InboundInput.FrameBegan());

        var pongs = run.WaitUntil(600, () => Tick(new() { BytesReceived = (long)run.Now, IsWithinFrame = run.Now < 100 }));

        Assert.True(pongs is [(50, Pong(true)), (100, Pong(false)), (200, _), (400, _), (600, _)]);
    }

    [Fact]
    public void Silence_within_a_frame_times_out()
    {
        Assert.True(run.WaitUntil(3_000, () => Tick(new() { IsWithinFrame = true })) is [(3_000, TimeOut)]);
    }

    private static InboundInput.Tick Tick(Traffic traffic) => new(traffic);
}

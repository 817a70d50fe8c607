using System.IO;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>Which times a recording reaches.</summary>
public sealed class UpgradeTestTimerTests : RecordingTestBase
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false, 90 * 86_400)]
    [InlineData(true, 600)]
    public void Deadline_is_reached_behind_a_tick_on_the_same_clock(bool catchesUp, int seconds)
    {
        var program = new Program<Auction>(new(), typeof(Bid), typeof(Tick), typeof(Close))
        {
            Timer = auction => auction.IsClosed || auction.NextTick < seconds * Second
                ? new(auction.NextTick, new Tick(catchesUp))
                : new(seconds * Second, new Close()),
        };

        Assert.Empty(Release(Define(program, new Bid())).UntestedCommands);
    }

    [Fact]
    public void Commands_come_before_and_after_a_deadline_that_passes_once_at_each_level()
    {
        Release(Define(new TwoLevels(), new Bid()));

        foreach (var level in new[] { 1, 2 })
        {
            var recording = LevelRecording.Parse(File.ReadAllText(GetPath(level)), GetPath(level));
            var results = recording.NewCluster.Commands.Select(line => line.Outcome.Result);
            Assert.InRange(results.Count(result => result == """{"bid":true}"""), 10, 20);
        }
    }

    [Fact]
    public void Timer_that_never_comes_is_untested()
    {
        var program = new Program<Auction>(new(), typeof(Bid), typeof(Close)) { Timer = _ => new(TimeSpan.MaxValue, new Close()) };

        Assert.Equal([nameof(Close)], Release(Define(program, new Bid())).UntestedCommands);
    }

    [Fact]
    public void Timer_with_a_command_of_a_higher_level_is_found()
    {
        var program = new Program<Auction>(new(), typeof(Bid), typeof(Remind)) { Timer = _ => new(Second, new Remind()) };

        AssertUnsafe(Define(program, new Bid()), "GetNextTimer returns .*remind.* at level 1.*needs feature level 2");
    }

    private sealed record Auction(bool IsClosed = false, TimeSpan NextTick = default);

    [RaftCommand("bid")]
    private sealed record Bid : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) => (auction, !auction.IsClosed);
    }

    [RaftCommand("tick")]
    private sealed record Tick(bool CatchesUp) : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) =>
            (auction with { NextTick = (CatchesUp ? auction.NextTick : context.ElapsedTime) + Second }, true);
    }

    [RaftCommand("close")]
    private sealed record Close : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) => (auction with { IsClosed = true }, true);
    }

    [RaftCommand("remind"), FeatureLevel(Added = 2)]
    private sealed record Remind : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) => (auction, true);
    }

    private sealed class TwoLevels() : Program<Auction>(new(), typeof(Bid), typeof(Close))
    {
        public override int MaxFeatureLevel => 2;

        public override RaftTimer<Auction>? GetNextTimer(Auction auction) =>
            auction.IsClosed ? null : At(new DateTimeOffset(2025, 6, 1, 0, 0, 0, TimeSpan.Zero), new Close());
    }
}

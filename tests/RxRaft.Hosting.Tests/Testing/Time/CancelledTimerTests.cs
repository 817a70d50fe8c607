using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>Commands that enter the log before a timer's entry, and after the state in which the leader has found that timer.</summary>
public sealed class CancelledTimerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<ICommand<Auction>> feed = [];
    private readonly SimulatedCluster cluster;
    private readonly NodeId leader;

    public CancelledTimerTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new AuctionHouse());
        cluster = new SimulatedCluster(options, new HistoricalScheduler(new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero))).Start();
        cluster.RunFor(3 * Second);
        leader = cluster.AwaitLeader();
        cluster.GetClient<Auction>(cluster.Nodes.First(node => node != leader)).ObserveFeed()
            .OfType<FeedItem<Auction>.Applied>()
            .Subscribe(item => feed.Add(item.Command));
    }

    private IRaftClient<Auction> Client => cluster.GetClient<Auction>(leader);

    private Auction State => cluster.Await(Client.ReadStateAsync());

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cancelled_timer_does_not_fire_and_is_not_in_the_feed(bool usesWallClock)
    {
        Race(new Open(Lots: 1, usesWallClock), new Withdraw(Lot: "0"));

        Assert.Empty(State.Closed);
        Assert.Empty(feed.OfType<Close>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Moved_timer_fires_only_at_its_new_time(bool usesWallClock)
    {
        Race(new Open(Lots: 1, usesWallClock), new Extend(Lot: "0"));
        Assert.Empty(State.Closed);

        cluster.RunFor(60 * Second);

        Assert.Equal(new Close(Lot: "0", Price: 0), Assert.Single(State.Closed));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("2")]
    [InlineData("4")]
    public void Other_timers_of_the_batch_fire_once_without_an_alarm(string cancelled)
    {
        Race(new Open(Lots: 5, UsesWallClock: false), new Withdraw(cancelled));
        Assert.False(cluster.TryRunUntil(_ => cluster[leader].Status.Alarms.Count > 0, 20 * Second));

        Assert.Equal(Open.GetNames(5).Where(lot => lot != cancelled), State.Closed.Select(close => close.Lot));
        Assert.Equal(State.Closed, feed.OfType<Close>());
    }

    [Fact]
    public void Timer_whose_command_has_changed_fires_with_the_new_command()
    {
        Race(new Open(Lots: 1, UsesWallClock: false), new Bid(Price: 7));

        Assert.Equal(new Close(Lot: "0", Price: 7), Assert.Single(State.Closed));
        Assert.Equal(State.Closed, feed.OfType<Close>());
    }

    [Fact]
    public void Replay_of_the_log_skips_the_same_timer()
    {
        Race(new Open(Lots: 2, UsesWallClock: false), new Withdraw(Lot: "1"));

        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        foreach (var node in cluster.Nodes) cluster.Restart(node);

        Assert.Equal("0", Assert.Single(State.Closed).Lot);
    }

    [Fact]
    public void At_library_level_1_a_timer_has_an_entry_that_the_first_release_reads()
    {
        var options = cluster.Options with { Protocol = cluster.Options.Protocol with { HoldUpgrades = true } };
        using var old = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var client = old.GetClient<Auction>(old.AwaitLeader());

        old.Await(client.ProposeAsync(new Open(Lots: 1, UsesWallClock: false)));
        old.RunFor(Second);

        var log = old.GetState(old.AwaitLeader()).Log;
        Assert.Single(old.Await(client.ReadStateAsync()).Closed);
        Assert.Equal(TimerKind.None, Assert.IsType<Payload.Command>(log[log.LastIndex].Payload).Timer);
    }

    [Fact]
    public void Simulation_fails_if_the_order_of_a_hash_collection_chooses_among_equal_timers()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new AuctionHouse(ordersEqualTimers: false));
        using var other = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        other.RunFor(3 * Second);
        var client = other.GetClient<Auction>(other.AwaitLeader());

        var failure = Assert.ThrowsAny<Exception>(() => other.Await(client.ProposeAsync(new Open(Lots: 5, UsesWallClock: false))));

        Assert.Contains("order equal deadlines by an id", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Proposes a command so late that it is appended, and not applied yet, when the timers fall due.</summary>
    private void Race(Open open, ICommand<Auction> command)
    {
        cluster.Await(Client.ProposeAsync(new Bid(Price: 0)));      // opens the session
        var start = cluster.Now;
        cluster.Await(Client.ProposeAsync(open));
        cluster.RunFor(start + Open.Duration - TimeSpan.FromMilliseconds(30) - cluster.Now);
        cluster.Await(Client.ProposeAsync(new Bid(Price: 0)));      // brings the elapsed time of the state close to the deadline
        foreach (var follower in cluster.Nodes.Where(node => node != leader)) cluster.Pause(follower, TimeSpan.FromMilliseconds(60));

        var proposal = Client.ProposeAsync(command);
        cluster.RunFor(TimeSpan.FromMilliseconds(50));

        var log = cluster.GetState(leader).Log;
        Assert.False(Assert.IsType<Payload.Command>(log[log.LastIndex].Payload).Request.HasSession, "The last entry is that of a timer");
        Assert.False(proposal.IsCompleted);
        cluster.RunFor(Second);
    }

    /// <param name="Deadlines">In ticks of the clock.</param>
    public sealed record Auction(ImmutableDictionary<string, long> Deadlines, bool UsesWallClock, int Price, ImmutableList<Close> Closed);

    [RaftCommand("open")]
    public sealed record Open(int Lots, bool UsesWallClock) : ICommand<Auction, bool>
    {
        public static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(300);

        public static IEnumerable<string> GetNames(int lots) => Enumerable.Range(0, lots).Select(lot => $"{lot}");

        public (Auction, bool) Apply(Auction auction, ApplyContext context)
        {
            var due = (UsesWallClock ? context.WallClock.UtcTicks : context.ElapsedTime.Ticks) + Duration.Ticks;
            var deadlines = GetNames(Lots).ToImmutableDictionary(lot => lot, _ => due);
            return (auction with { Deadlines = deadlines, UsesWallClock = UsesWallClock }, true);
        }
    }

    [RaftCommand("withdraw")]
    public sealed record Withdraw(string Lot) : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) =>
            (auction with { Deadlines = auction.Deadlines.Remove(Lot) }, true);
    }

    [RaftCommand("extend")]
    public sealed record Extend(string Lot) : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) =>
            (auction with { Deadlines = auction.Deadlines.SetItem(Lot, auction.Deadlines[Lot] + TimeSpan.TicksPerMinute) }, true);
    }

    [RaftCommand("bid")]
    public sealed record Bid(int Price) : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) => (auction with { Price = Price }, true);
    }

    /// <summary>Does not check that its timer exists.</summary>
    [RaftCommand("close")]
    public sealed record Close(string Lot, int Price) : ICommand<Auction, bool>
    {
        public (Auction, bool) Apply(Auction auction, ApplyContext context) =>
            (auction with { Deadlines = auction.Deadlines.Remove(Lot), Closed = auction.Closed.Add(this) }, true);
    }

    private sealed class AuctionHouse(bool ordersEqualTimers = true) : RaftStateMachine<Auction>
    {
        public override Auction InitialState => new([], UsesWallClock: false, Price: 0, []);

        public override RaftTimer<Auction>? GetNextTimer(Auction auction)
        {
            if (auction.Deadlines.IsEmpty) return null;

            var (lot, due) = auction.Deadlines.MinBy(one => (one.Value, ordersEqualTimers ? one.Key[0] : 0));
            var close = new Close(lot, auction.Price);
            return auction.UsesWallClock ? At(new DateTimeOffset(due, TimeSpan.Zero), close) : At(new TimeSpan(due), close);
        }
    }
}

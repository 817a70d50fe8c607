using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using static Microsoft.Reactive.Testing.ReactiveTest;

namespace RxRaft.Domain.Auction;

/// <summary>The tests that a team would write for its auction house.</summary>
public sealed class AuctionTests
{
    private const long Second = TimeSpan.TicksPerSecond;
    private static readonly BidderId Ada = new("ada"), Bob = new("bob");
    private static readonly LotId Vase = new(1);

    [Fact]
    public void Ada_is_outbid_bids_again_through_a_crash_wins_and_does_not_pay()
    {
        var scheduler = new TestScheduler();
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithServices((_, services) => AddNode(services));
        using var cluster = new SimulatedCluster(options, scheduler).Start();
        var house = cluster.Invoke(cluster.AddClient("web", AddWeb), services => services.GetRequiredService<IRaftClient<House>>());
        var commands = scheduler.CreateHotObservable(
            OnNext<ICommand<House>>(3 * Second, new Register(Ada, 100)),
            OnNext<ICommand<House>>(3 * Second, new Register(Bob, 100)),
            OnNext<ICommand<House>>(3 * Second, new ListLot("vase", Some(10m), TimeSpan.FromSeconds(24))));
        var bids = scheduler.CreateHotObservable(
            OnNext(11 * Second, new PlaceBid(Vase, Ada, 20)),
            OnNext(16 * Second, new PlaceBid(Vase, Bob, 30)),
            OnNext(17 * Second, new PlaceBid(Vase, Ada, 30)),
            OnNext(21 * Second, new PlaceBid(Vase, Ada, 40)));
        var outcomes = new List<Either<Refusal, Leading>>();
        using var preparing = house.ProposeInOrder(commands).Subscribe();
        using var bidding = house.ProposeInOrder(bids).Subscribe(outcomes.Add);
        scheduler.ScheduleAbsolute(21 * Second, () => cluster.PowerOff(cluster.Leader!.Value));
        scheduler.ScheduleAbsolute(61 * Second, () =>
        {
            preparing.Dispose();
            bidding.Dispose();
            cluster.Dispose();
        });

        var screen = house.Observe(AuctionHouse.BestBid.For(Vase), AuctionHouse.Credit.For(Ada))
            .Select(((Option<Bid> Best, decimal Credit) view) => (view.Best.Map(bid => bid.Amount).IfNone(0), view.Credit));
        var seen = scheduler.Start(() => screen.Sample(TimeSpan.FromSeconds(5), scheduler), 0, 5 * Second, disposed: 60 * Second);

        seen.Messages.AssertEqual(
            OnNext(10 * Second, (0m, 100m)),
            OnNext(15 * Second, (20m, 80m)),
            OnNext(20 * Second, (30m, 100m)),
            OnNext(25 * Second, (40m, 60m)),
            OnNext(50 * Second, (40m, 100m)));
        Assert.Equal([new Leading(None), new Leading(Ada), new TooLow(31), new Leading(Bob)], outcomes);
    }

    [Fact]
    public void No_lot_is_paid_twice_whatever_fails() => Swarm.Run(1, swarm =>
    {
        var paid = new List<LotId>();
        swarm.WithNodes(AddNode).WithClients(2, AddWeb)
            .WithRequests(async services =>
            {
                var house = services.GetRequiredService<IRaftClient<House>>();
                var state = await house.ReadStateAsync();
                await house.ProposeAsync(Choose(swarm.Random, state, TimeSpan.FromSeconds(3)));
                foreach (var (id, lot) in state.Lots.Filter(lot => lot.Phase is Phase.Won))
                    (await house.ProposeAsync(new Pay(id, lot.Bids.Head.Bidder))).IfRight(_ => paid.Add(id));
            })
            .Always("no lot is paid twice", () => paid.Distinct().Count() == paid.Count)
            .Eventually("five lots are paid", () => paid.Count >= 5, within: TimeSpan.FromMinutes(3));
    });

    [Fact]
    public void Workload_with_deadlines_is_linearizable() =>
        Swarm.Run([1, 2, 3], swarm => swarm.WithWorkload(CreateWorkload(TimeSpan.FromSeconds(0.3))));

    [Fact]
    public void Crash_point_test_knows_about_deadlines_too() => Assert.Null(
        new CrashPointTest<House>(CreateWorkload(TimeSpan.FromSeconds(0.05))).Run(1, default).Failure);

    [Fact]
    public void Upgrade_test_reaches_all_timers_and_names_the_commands_that_it_never_applied()
    {
        var month = TimeSpan.FromDays(30);
        var workload = new Workload<House>(new AuctionHouse(), (random, _, house) =>
            Choose(random, house, month) is not (Watch or Retract) and var command ? command : new Register(Ada, 1));
        using var recordings = new Recordings();

        Assert.Equal([nameof(Retract), nameof(Watch)], recordings.Release(workload).UntestedCommands);
    }

    [Theory]
    [InlineData(typeof(Close), 30)]
    [InlineData(typeof(Forfeit), 30 * 86_400)]
    [InlineData(typeof(Pay), 30 * 86_400)]
    public void Upgrade_test_finds_a_changed_rule_behind_a_deadline(Type command, int seconds)
    {
        var old = CreateWorkload(TimeSpan.FromSeconds(seconds));
        using var recordings = new Recordings();
        recordings.Release(old);

        var found = Assert.Throws<PropertyViolationException>(
            () => recordings.Release(old with { StateMachine = new ChargesFeeWithoutLevel(command) }));

        Assert.Matches($"(?i)after the command ..{command.Name}.* state.Bidders", found.Message);
    }

    private static void AddNode(IServiceCollection services) =>
        services.AddRaft(_ => { }).AddStateMachine(new AuctionHouse()).ServeClients();

    private static void AddWeb(IServiceCollection services) => services.AddRaftClient(_ => { }).AddStateMachine(new AuctionHouse());

    private static Workload<House> CreateWorkload(TimeSpan duration) =>
        new(new AuctionHouse(), (random, _, house) => Choose(random, house, duration));

    private static ICommand<House> Choose(SeededRandom random, House house, TimeSpan duration)
    {
        var (bidder, lot) = (random.NextBool(0.5) ? Ada : Bob, new LotId(house.Lots.Count - random.NextInt(3)));
        return random.NextInt(12) switch
        {
            0 => new Register(bidder, 200),
            1 => new ListLot("vase", random.NextBool(0.5) ? Some(20m) : None, duration),
            2 => new Retract(lot, bidder),
            3 => new Watch(lot, bidder),
            4 => new Withdraw(lot),
            < 8 => new Pay(lot, bidder),
            _ => new PlaceBid(lot, bidder, random.NextInt(90)),
        };
    }

    /// <summary>A new rule for one type of command, which lacks its check of the feature level.</summary>
    private sealed class ChargesFeeWithoutLevel(Type charged) : AuctionHouse
    {
        public override int MaxFeatureLevel => 2;

        public override (House, TResult) Apply<TResult>(House state, ICommand<House, TResult> command, ApplyContext context)
        {
            var (next, result) = base.Apply(state, command, context);
            var isCharged = command.GetType() == charged && !ReferenceEquals(next, state);
            return (isCharged ? next with { Bidders = next.Bidders.SetItem(Ada, new(199, Empty)) } : next, result);
        }
    }
}

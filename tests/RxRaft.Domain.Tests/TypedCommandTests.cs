using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft.Domain.Auction;

namespace RxRaft.Domain;

public sealed class TypedCommandTests : IDisposable
{
    private static readonly ListLot Listing = new("vase", None, TimeSpan.FromDays(1));

    private static readonly RaftQuery<House, LotId, bool> IsListed =
        new RaftQuery<House, LotId, bool>("is-listed", (house, id) => house.Lots.ContainsKey(id)).ChangedBy((ListLot _, LotId id) => [id]);

    private SimulatedCluster cluster = null!;

    public static TheoryData<bool> IsRemote => [false, true];

    public void Dispose() => cluster?.Dispose();

    [Theory, MemberData(nameof(IsRemote))]
    public void Each_command_returns_its_own_type(bool isRemote)
    {
        var house = Connect<House>(isRemote);

        LotId vase = cluster.Await(house.ProposeAsync(Listing));
        Either<Refusal, Leading> bid = cluster.Await(house.ProposeAsync(new PlaceBid(vase, new("ada"), 5)));

        Assert.Equal((new(1), new OverLimit(0)), (vase, bid));
    }

    [Theory, MemberData(nameof(IsRemote))]
    public void Second_state_machine_has_a_client_of_its_own(bool isRemote)
    {
        var tally = Connect<Tally>(isRemote);

        Assert.Equal(2, cluster.Await(tally.ProposeAsync(new Add(2))));
        Assert.Equal(5, cluster.Await(cluster.GetClient<Tally>(cluster.Nodes[0]).ProposeAsync(new Add(3))));
    }

    [Theory, MemberData(nameof(IsRemote))]
    public void Key_gives_the_first_result_again_but_not_to_another_type_of_command(bool isRemote)
    {
        var house = Connect<House>(isRemote);
        var vase = cluster.Await(house.ProposeAsync(Listing, "key"));

        Assert.Equal(vase, cluster.Await(house.ProposeAsync(Listing, "key")));
        var refusal = Assert.Throws<RaftRequestException>(() => cluster.Await(house.ProposeAsync(new Withdraw(vase), "key")));
        Assert.Equal(RejectionCause.IdempotencyKeyReused, refusal.Cause);
        Assert.Equal(Phase.Open, Assert.Single(cluster.Await(house.ReadStateAsync()).Lots.Values).Phase);
    }

    [Theory, MemberData(nameof(IsRemote))]
    public void Streams_have_the_result_type_of_their_commands(bool isRemote)
    {
        var tally = Connect<Tally>(isRemote);
        var sums = new List<int>();
        Add[] commands = [new(1), new(2)];

        cluster.Await(CollectAsync(tally.ProposeInOrder(commands.ToAsyncEnumerable())));
        cluster.Await(CollectAsync(tally.ProposeResumable("import", _ => commands.Take(1).ToAsyncEnumerable())));
        using var rest = tally.ProposeResumable("import", applied => commands.Skip((int)applied).ToObservable()).Subscribe(sums.Add);
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal([1, 3, 4, 6], sums);

        async Task CollectAsync(IAsyncEnumerable<int> results)
        {
            await foreach (var sum in results.ConfigureAwait(false)) sums.Add(sum);
        }
    }

    [Theory, MemberData(nameof(IsRemote))]
    public void Feed_and_keys_of_queries_get_the_typed_result(bool isRemote)
    {
        var house = Connect<House>(isRemote);
        var (items, values) = (new List<FeedItem<House>.Applied>(), new List<bool>());
        using var feed = house.ObserveFeed().OfType<FeedItem<House>.Applied>().Subscribe(items.Add);
        using var observer = house.Observe(IsListed.For(new(1))).Subscribe(values.Add);
        cluster.RunFor(TimeSpan.FromSeconds(1));

        _ = house.ProposeAsync(Listing);
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(Listing, Assert.Single(items).Command);
        Assert.True(items[0] is { Command: ListLot, Result: LotId id } && id == new LotId(1));
        Assert.Equal([false, true], values);
    }

    [Fact]
    public void Keys_that_expect_another_result_than_that_of_their_command_are_refused()
    {
        var wrong = IsListed.ChangedBy((PlaceBid bid, Leading _) => [bid.Lot]);
        Start(services => services.AddRaft(_ => { }).AddStateMachine(new AuctionHouse()));
        var house = cluster.GetClient<House>(cluster.Nodes[0]);

        Assert.Contains("Either", Assert.Throws<ArgumentException>(() => house.Observe(wrong.For(new(1)))).Message);
    }

    [Theory, MemberData(nameof(IsRemote))]
    public void Forgotten_command_never_reaches_the_log(bool isRemote)
    {
        var tally = Connect<Tally>(isRemote);

        var refusal = Assert.Throws<ArgumentException>(() => cluster.Await(tally.ProposeAsync(new Increase(1))));

        Assert.Contains("Tallies does not know the command Increase: declare", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, cluster.Await(tally.ProposeAsync(new Add(1))));
    }

    [Theory]
    [InlineData(typeof(Increase), "both have the name 'add'")]
    [InlineData(typeof(WithoutName), "WithoutName has no stored name: add [RaftCommand(\"without-name\")]")]
    [InlineData(typeof(WithoutResult), "WithoutResult needs exactly one type of result")]
    [InlineData(typeof(Returning<>), "is generic")]
    public void Wrong_declaration_is_refused_when_the_state_machine_is_created(Type command, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidOperationException>(() => new Tallies(typeof(Add), command)).Message);

    [Fact]
    public void Node_checks_each_command_at_its_start()
    {
        var tallies = new Tallies(typeof(Returning<List<int>>));

        var failure = Assert.ThrowsAny<Exception>(() => Start(services => services.AddRaft(_ => { }).AddStateMachine(tallies)));

        Assert.Contains("(result as returning) has the type List", failure.ToString());
    }

    [Fact]
    public void Highest_level_follows_from_the_commands() => Assert.Equal(2, new Tallies(typeof(Reset)).MaxFeatureLevel);

    [Fact]
    public void Release_can_rename_one_command_and_add_another()
    {
        using var recordings = new Recordings();
        recordings.Release(new Workload<Tally>(new Tallies(typeof(Add)), (_, number, _) => new Add(number)));

        var next = new Workload<Tally>(new NextTallies(), (random, number, _) => random.NextBool(0.2) ? new Reset() : new Increase(number));

        Assert.Empty(recordings.Release(next).UntestedCommands);
    }

    private void Start(Action<IServiceCollection> addNode)
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices((_, own) => addNode(own)), new TestScheduler());
        cluster.Start().RunFor(TimeSpan.FromSeconds(3));
    }

    private IRaftClient<TState> Connect<TState>(bool isRemote)
    {
        var tallies = new Tallies(typeof(Add));
        Start(services => services.AddRaft(_ => { }).AddStateMachine(new Listings()).AddStateMachine(tallies).ServeClients());
        var web = cluster.AddClient(
            "web", services => services.AddRaftClient(_ => { }).AddStateMachine(new Listings()).AddStateMachine(tallies));
        var getClient = (IServiceProvider services) => services.GetRequiredService<IRaftClient<TState>>();
        return isRemote ? cluster.Invoke(web, getClient) : cluster.Invoke(cluster.Nodes[0], getClient);
    }

    private sealed class Listings : AuctionHouse
    {
        public override IEnumerable<RaftQuery> Queries => [IsListed];
    }

    private sealed record Tally(int Sum);

    private abstract record Addition(int Amount) : ICommand<Tally, int>
    {
        public (Tally, int) Apply(Tally tally, ApplyContext context) => (new(tally.Sum + Amount), tally.Sum + Amount);
    }

    [RaftCommand("add")]
    private sealed record Add(int Amount) : Addition(Amount);

    [RaftCommand("add")]
    private sealed record Increase(int Amount) : Addition(Amount);

    private sealed record WithoutName(int Amount) : Addition(Amount);

    [RaftCommand("without-result")]
    private sealed record WithoutResult : ICommand<Tally>;

    [RaftCommand("returning")]
    private sealed record Returning<T>(T Value) : ICommand<Tally, T>
    {
        public (Tally, T) Apply(Tally tally, ApplyContext context) => (tally, Value);
    }

    [RaftCommand("reset"), FeatureLevel(Added = 2)]
    private readonly record struct Reset : ICommand<Tally, string?>
    {
        public (Tally, string?) Apply(Tally tally, ApplyContext context) => (new(0), null);
    }

    private class Tallies(params Type[] commands) : RaftStateMachine<Tally>(commandTypes: commands)
    {
        public override string Name => "tally";

        public override Tally InitialState => new(0);
    }

    private sealed class NextTallies() : Tallies(typeof(Increase), typeof(Reset))
    {
        public override int MaxFeatureLevel => 2;

        public override int GetFeatureLevel(ICommand<Tally> command) => 1;      // must not hide the level of Reset
    }
}

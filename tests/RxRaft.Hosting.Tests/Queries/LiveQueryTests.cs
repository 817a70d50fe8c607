using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Change = RxRaft.FeedItem<RxRaft.Hosting.Queries.Wallets>;

namespace RxRaft.Hosting.Queries;

/// <summary>What observers cost a node with the settings of production, in virtual time.</summary>
public sealed class LiveQueryTests : IDisposable
{
    private const int MaxObservers = 100, Window = 20;

    private readonly HistoricalScheduler scheduler = new(new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly RaftNode node;
    private readonly IRaftClient<Wallets> client;
    private readonly RaftQuery<Wallets, int, long> balance;
    private readonly List<int> runs = [];
    private readonly List<RaftRequestException> errors = [];

    public LiveQueryTests()
    {
        node = WalletMachine.StartNode(scheduler, new() { MaxObservers = MaxObservers, MaxFeedCommands = Window });
        client = node.GetClient<Wallets>();
        balance = new("balance", Read);
        Advance(2_000);
    }

    private Wallets LatestState => node.Machines.Get<Wallets>().LatestState.State;

    public void Dispose() => node.StopImmediately();

    [Fact]
    public void Observers_with_equal_arguments_share_one_evaluation()
    {
        var (first, second) = (Observe(balance, 1), Observe(balance, 1));

        Propose(new Pay(1));

        Assert.Equal([1], runs);
        Assert.Equal([0, 1, 0, 1], [.. first, .. second]);
    }

    [Fact]
    public void Views_and_single_observers_share_one_evaluation_for_the_keys_of_a_command()
    {
        var keyed = WalletMachine.AddKeys(balance);
        client.Observe(keyed.ForEach(1, 2, 3)).Subscribe();
        client.Observe(keyed.For(2), WalletMachine.Plain.For(2)).Subscribe();
        Observe(keyed, 2);

        Propose(new Pay(2));

        Assert.Equal([2], runs);
    }

    [Fact]
    public void State_that_is_the_same_object_runs_no_query()
    {
        Observe(balance, 1);

        Propose(new Audit());

        Assert.Empty(runs);
    }

    [Fact]
    public void New_result_with_the_same_content_is_not_serialized()
    {
        var serializer = new CountingSerializer<Entity[]>();
        Observe(new RaftQuery<Wallets, int, Entity[]>("all", (all, id) => [new(id, all.Get(id))]) { ResultSerializer = serializer }, 1);

        Propose(new Pay(2), new Pay(3), new Pay(1));

        Assert.Equal(2, serializer.Count);
    }

    [Fact]
    public void Results_that_are_equal_only_by_their_ids_are_changes()
    {
        var values = Observe(new RaftQuery<Wallets, int, Entity>("entity", (all, id) => new(id, all.Get(id))), 1);

        Propose(new Pay(1));

        Assert.Equal([0, 1], values.Select(entity => entity.Amount));
    }

    [Fact]
    public void Arguments_that_are_equal_only_by_their_ids_have_their_own_results()
    {
        var sum = new RaftQuery<Wallets, Entity, long>("sum", (all, entity) => all.Get(entity.Id) + entity.Amount)
            .ChangedBy((Pay pay) => [new(pay.Owner, 0)]);
        var (first, second) = (Observe(sum, new(1, 10)), Observe(sum, new(1, 20)));

        Propose(new Pay(1));

        Assert.Equal([10, 11, 20, 21], [.. first, .. second]);
    }

    [Fact]
    public void Command_runs_the_query_only_for_its_keys()
    {
        var keyed = WalletMachine.AddKeys(balance);
        for (var owner = 0; owner < 50; owner++) Observe(keyed, owner);

        Propose(new Pay(7), new Move(8, 9), new Pay(99));

        Assert.Equal([7, 8, 9], runs);
    }

    [Fact]
    public void Key_may_be_a_piece_of_the_argument()
    {
        var pages = new RaftQuery<Wallets, (int Owner, int Page), long>("pages", (all, page) => Read(all, page.Owner))
            .ChangedBy((Pay pay) => [pay.Owner], keyOf: page => page.Owner);
        foreach (var page in new[] { (1, 1), (1, 2), (2, 1) }) Observe(pages, page);

        Propose(new Pay(1));

        Assert.Equal([1, 1], runs);
    }

    [Fact]
    public void Keys_may_come_from_two_states()
    {
        var keyed = balance.ChangedBy((before, after) => after.Balances.Except(before.Balances).Select(wallet => wallet.Key));
        Observe(keyed, 1);
        Observe(keyed, 2);

        Propose(new Pay(2));

        Assert.Equal([2], runs);
    }

    [Fact]
    public void Sweep_runs_once_after_a_change_and_then_stops()
    {
        Observe(WalletMachine.AddKeys(balance), 1);

        Propose(new Pay(2));
        Advance(60_000);

        Assert.Equal([1], runs);
    }

    [Fact]
    public void Key_that_does_not_equal_its_copy_is_refused()
    {
        Observe(new RaftQuery<Wallets, int[], long>("sum", (all, ids) => ids.Sum(all.Get)).ChangedBy((Pay pay) => [[pay.Owner]]), [1]);

        Assert.Contains("Int32[] cannot be a key", Assert.Single(errors).Message);
    }

    [Fact]
    public void Declaration_for_a_type_that_is_no_command_is_refused() => Assert.Contains(
        "ChangedBy of the query 'balance'",
        Assert.Throws<ArgumentException>(() => client.Observe(balance.ChangedBy<Entity>().For(1))).Message);

    [Fact]
    public void Query_that_throws_ends_only_the_observers_of_that_argument()
    {
        var inverse = new RaftQuery<Wallets, int, long>("inverse", (all, owner) => 6 / (all.Get(owner) + 1));
        Observe(inverse, 1);
        var other = Observe(inverse, 2);

        Propose(new Pay(1, -1), new Pay(2));

        Assert.Equal(RejectionCause.QueryFailed, Assert.Single(errors).Cause);
        Assert.Equal([6, 3], other);
    }

    [Fact]
    public void Observer_above_the_limit_is_refused_until_another_leaves()
    {
        var others = Enumerable.Range(0, MaxObservers).Select(_ => client.States.Subscribe()).ToList();
        Observe(balance, 1);

        others[0].Dispose();

        Assert.Equal([0], Observe(balance, 1));
        Assert.Contains("raise Limits:MaxObservers", Assert.Single(errors).Message);
    }

    [Fact]
    public void Observer_keeps_a_shared_result_when_the_other_one_leaves()
    {
        var values = Observe(balance, 1);
        using (client.Observe(balance.For(1)).Subscribe()) Advance(10);

        Propose(new Pay(1));

        Assert.Equal([0, 1], values);
    }

    [Fact]
    public void Argument_without_observers_is_not_evaluated()
    {
        using (client.Observe(balance.For(1)).Subscribe()) Observe(balance, 2);

        Propose(new Pay(1));

        Assert.Equal([2], runs);
    }

    [Fact]
    public void Connection_holds_16_MiB_of_values_and_computes_further_ones_again()
    {
        var large = new RaftQuery<Wallets, int, string>("large", (all, id) => new('x', (6 << 20) + (int)Read(all, id)));
        var unsent = new UnsentValues();
        var values = Enumerable.Range(1, 4)
            .Select(id => new LiveResult<Wallets, int, string>(large.Read, id, new SystemTextJsonSerializer<string>())
            {
                Argument = new([]),
                MaxFrameBytes = int.MaxValue,
            })
            .Select(result => unsent.Add(result.Evaluate(new(1), LatestState, needsValue: true)!)).ToList();
        runs.Clear();

        GC.Collect();

        Assert.All(values, value => Assert.Equal((6 << 20) + 2, value.GetBytes().Length));
        Assert.Equal([4], runs);
    }

    [Fact]
    public void Lazy_result_does_not_keep_its_source_alive()
    {
        var source = new WeakReference(null);
        Observe(new RaftQuery<Wallets, int, IEnumerable<long>>("lazy", (_, _) => ((long[])(source.Target = new long[1_000])).Take(1)), 1);

        GC.Collect();

        Assert.False(source.IsAlive);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(Window, true)]
    public async Task Slow_subscriber_with_a_key_is_reset_only_if_its_own_commands_have_left_the_window(int laterCommands, bool isReset)
    {
        await using var items = client.ReadFeedAsync(WalletMachine.Payments.For(1)).Where(item => item is not Change.CaughtUp)
            .GetAsyncEnumerator();
        await items.MoveNextAsync();
        Propose(new Pay(1));
        await items.MoveNextAsync();

        for (var i = 0; i < 2 * Window; i++) Propose(new Pay(2));
        Propose(new Pay(1, 10), new Pay(2), new Pay(1, 200), new Pay(1, 3));
        for (var i = 0; i < laterCommands; i++) Propose(new Pay(2));
        Advance(2_000);

        foreach (var expected in isReset ? [null] : new Pay?[] { new(1, 10), new(1, 200), new(1, 3) })
        {
            Assert.True(items.MoveNextAsync().AsTask().IsCompletedSuccessfully);
            Assert.Equal(expected, (items.Current as Change.Applied)?.Command);
        }
    }

    [Fact]
    public void Filter_with_keys_looks_at_a_command_once_for_all_subscribers()
    {
        var (calls, payments) = (0, new List<int>());
        var filter = new FeedFilter<Wallets, int>("own", (all, _) => all, keys: (command, _) =>
        {
            calls++;
            return [((Pay)command).Owner];
        });
        foreach (var owner in Enumerable.Range(0, 50))
            client.ObserveFeed(filter.For(owner)).OfType<Change.Applied>().Subscribe(_ => payments.Add(owner));
        Advance(10);

        Propose(new Pay(7));
        Assert.Equal([7], payments);

        Advance(3_000);
        Assert.Equal(1, calls);
    }

    [Fact]
    public void Filter_whose_keys_throw_ends_its_subscribers()
    {
        var filter = new FeedFilter<Wallets, int>("own", (all, _) => all, keys: (command, _) => [((Pay)command).Owner]);
        client.ObserveFeed(filter.For(1)).Subscribe(_ => { }, error => errors.Add((RaftRequestException)error));
        Advance(10);

        Propose(new Bonus());

        Assert.Equal(RejectionCause.QueryFailed, Assert.Single(errors).Cause);
    }

    private long Read(Wallets wallets, int owner)
    {
        runs.Add(owner);
        return wallets.Get(owner);
    }

    private List<T> Observe<TArgument, T>(RaftQuery<Wallets, TArgument, T> query, TArgument argument)
    {
        var values = new List<T>();
        client.Observe(query.For(argument)).Subscribe(values.Add, error => errors.Add((RaftRequestException)error));
        Advance(10);
        runs.Clear();
        return values;
    }

    private void Propose(params WalletCommand[] commands)
    {
        var results = commands.Select(command => client.ProposeAsync(command)).ToList();
        Advance(10);
        Assert.True(results.TrueForAll(result => result.IsCompletedSuccessfully));
    }

    private void Advance(int milliseconds) => scheduler.AdvanceBy(TimeSpan.FromMilliseconds(milliseconds));

    private sealed record Entity(int Id, long Amount)
    {
        public bool Equals(Entity? other) => Id == other?.Id;

        public override int GetHashCode() => Id;
    }

    private sealed class CountingSerializer<T> : ISerializer<T>
    {
        private readonly SystemTextJsonSerializer<T> json = new();

        public int Count { get; private set; }

        public void Serialize(T value, IBufferWriter<byte> writer)
        {
            Count++;
            json.Serialize(value, writer);
        }

        public T Deserialize(ReadOnlyMemory<byte> bytes) => json.Deserialize(bytes);
    }
}

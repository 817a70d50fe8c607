using System.Collections.Immutable;
using System.Reactive;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples.Composing;

// begin-snippet: composing-example
public sealed record Accounts(ImmutableDictionary<string, int> Balances);

[RaftCommand("transfer")]       // returns what the sender has left
public sealed record Transfer(string From, string To, int Amount) : ICommand<Accounts, int>
{
    public (Accounts, int) Apply(Accounts accounts, ApplyContext context)
    {
        var balances = accounts.Balances.SetItem(From, accounts.Balances[From] - Amount);
        balances = balances.SetItem(To, balances.GetValueOrDefault(To) + Amount);
        return (new(balances), balances[From]);
    }
}

public sealed class Ledger : RaftStateMachine<Accounts>
{
    public static readonly RaftQuery<Accounts, string, int> Balance = new("balance", (accounts, name) => accounts.Balances[name]);

    public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0));
}
// end-snippet

public sealed class ComposingExamples : ReactiveTest, IDisposable
{
    private readonly TestScheduler scheduler = new();
    private readonly SimulatedCluster cluster;
    private readonly IRaftClient<Accounts> ledger;

    public ComposingExamples()
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Ledger()), scheduler);
        ledger = cluster.Start().GetClient<Accounts>(cluster.Nodes[0]);
    }

    public void Dispose() => cluster.Dispose();

    private void At(int second, Action action) => cluster.Schedule(TimeSpan.FromSeconds(second), action);

    // Subscribes at second 1, and runs until second 10. Messages take a few milliseconds, so times are cut to whole seconds.
    private IEnumerable<Recorded<Notification<T>>> Run<T>(IObservable<T> source)
    {
        var observer = scheduler.CreateObserver<T>();
        At(1, () => source.Subscribe(observer));
        cluster.RunFor(TimeSpan.FromSeconds(10));
        return observer.Messages.Select(one => new Recorded<Notification<T>>(one.Time / TimeSpan.TicksPerSecond, one.Value));
    }

    [Fact]
    public void View_shows_one_state()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());

        var both = ledger.Observe(Ledger.Balance.For("ada"), Ledger.Balance.For("bob"));

        Run(both).AssertEqual(OnNext(1, (100, 0)), OnNext(3, (70, 30)));
    }

    [Fact]
    public void List_of_arguments_keeps_its_total()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());

        var total = ledger.Observe(Ledger.Balance.ForEach("ada", "bob")).Select(balances => balances.Sum());

        Run(total).AssertEqual(OnNext(1, 100), OnNext(3, 100));
    }

    [Fact]
    public void CombineLatest_mixes_states()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());

        var total = ledger.Observe(Ledger.Balance.For("ada"))
            .CombineLatest(ledger.Observe(Ledger.Balance.For("bob")), (ada, bob) => ada + bob);

        Run(total).AssertEqual(OnNext(1, 100), OnNext(3, 70), OnNext(3, 100));      // no state has ever had 70
    }

    [Fact]
    public void Timeout_and_Retry_apply_a_command_once()
    {
        At(1, () => cluster.Network.IsolateNode(cluster.Nodes[0]));
        At(5, cluster.Network.HealAll);

        var balance = ledger.Propose(new Transfer("ada", "bob", 30))
            .Timeout(TimeSpan.FromSeconds(1), scheduler)
            .Retry(10)
            .SelectMany(_ => ledger.Read(Ledger.Balance.For("bob")));

        Run(balance).AssertEqual(OnNext(5, 30), OnCompleted<int>(5));
    }

    [Fact]
    public void Wait_ends_when_the_own_command_is_shown()
    {
        var shown = 0;
        var balance = ledger.Observe(Ledger.Balance.For("bob"));
        using var display = balance.Subscribe(value => shown = value);

        var shownAfterEach = Observable.Concat(Pay(30), Pay(0));        // the second changes nothing

        Run(shownAfterEach).AssertEqual(OnNext(1, 30), OnNext(1, 30), OnCompleted<int>(1));

        IObservable<int> Pay(int amount) =>
            from left in ledger.Propose(new Transfer("ada", "bob", amount))
            from current in balance.WaitUntilCurrent()
            select shown;
    }

    [Fact]
    public void Retry_waits_for_an_account()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "eve", 5)).Subscribe());

        var balance = ledger.Observe(Ledger.Balance.For("eve")).Retry();        // the query throws until the account exists

        Run(balance).AssertEqual(OnNext(3, 5));
    }

    [Fact]
    public void Index_is_there_on_request()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());

        var texts = ledger.Observe(Ledger.Balance.For("bob")).WithIndex().Select(latest => $"{latest.Value} at {latest.Index.Value}");

        Run(texts).AssertEqual(OnNext(1, "0 at 1"), OnNext(3, "30 at 3"));
    }

    [Fact]
    public void Subscriber_that_throws_ends_a_shared_subscription()
    {
        At(3, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());
        At(5, () => ledger.Propose(new Transfer("ada", "bob", 30)).Subscribe());

        var shared = ledger.Observe(Ledger.Balance.For("bob")).Replay(1).RefCount();
        At(2, () => shared.Skip(1).Subscribe(_ => throw new FormatException()));

        Run(shared).AssertEqual(OnNext(1, 0), OnNext(3, 30));       // neither 60 nor an error
    }

    [Fact]
    public async Task Readme_shows_a_typed_command_and_a_live_query()
    {
        var members = ClusterConfiguration.Of(1);
        var transport = new InMemoryNetwork(members).Connect(new(1));
        await using var node = RaftNode.Start(
            new() { Id = new(1), InitialConfiguration = members, Transport = transport, Storage = new InMemoryStorage() }, new Ledger());
        var ledger = node.GetClient<Accounts>();

        // begin-snippet: readme-observe-it
        var both = ledger.Observe(Ledger.Balance.For("ada"), Ledger.Balance.For("bob"));
        using var display = both.Subscribe(pair => Console.WriteLine(pair));    // both from the same state: never (70, 0)

        int left = await ledger.Propose(new Transfer("ada", "bob", 30)).Timeout(TimeSpan.FromSeconds(5)).Retry(3);     // at most once
        await both.WaitUntilCurrentAsync();                                     // (70, 30) has been printed
        // end-snippet

        Assert.Equal(70, left);
    }

    [Fact]
    public void Readme_shows_a_transfer_that_outlasts_its_leader()
    {
        // begin-snippet: readme-test-it
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithStateMachine(new Ledger());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var leader = cluster.AwaitLeader();
        var ledger = cluster.GetClient<Accounts>(cluster.Nodes.First(node => node != leader));

        var transfer = ledger.ProposeAsync(new Transfer("ada", "bob", 30));
        cluster.PowerOff(leader);                                               // before the command has arrived

        Assert.Equal(70, cluster.Await(transfer));
        Assert.Equal(30, cluster.Await(ledger.ReadAsync(Ledger.Balance.For("bob"))));
        // end-snippet
    }
}

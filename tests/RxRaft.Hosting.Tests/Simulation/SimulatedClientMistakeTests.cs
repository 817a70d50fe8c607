using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Client;
using RxRaft.Testing;
using static RxRaft.Hosting.Simulation.ClientCluster;

namespace RxRaft.Hosting.Simulation;

public sealed class SimulatedClientMistakeTests : IDisposable
{
    private readonly ClientCluster test = new();

    private SimulatedCluster Cluster => test.Cluster;

    public void Dispose() => test.Dispose();

    [Fact]
    public void Cluster_needs_services()
    {
        using var plain = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 1, seed: 1), new TestScheduler());

        Fails<InvalidOperationException>("WithServices", () => plain.AddClient("w1", AddCounter));
    }

    [Fact]
    public void Nodes_must_serve_clients()
    {
        using var closed = new ClientCluster(servesClients: false);

        Fails<RaftRequestException>("call ServeClients", () => closed.Connect());
    }

    [Fact]
    public void Nodes_must_know_the_query() => Fails<RaftRequestException>("add it to its Queries", () =>
        test.Cluster.Await(test.Call(test.Connect(), counter => counter.ReadAsync(new RaftQuery<int, int>("half", total => total / 2)))));

    [Theory]
    [InlineData("w1")]
    [InlineData("s1")]
    public void Name_must_be_free(string name)
    {
        Cluster.AddClient("w1", AddCounter);

        Fails<ArgumentException>($"already has the name '{name}'", () => Cluster.AddClient(name, AddCounter));
    }

    [Fact]
    public void Command_of_another_state_machine_is_rejected()
    {
        var worker = Cluster.AddClient("w1", services => services.AddRaftClient(_ => { }).AddStateMachine(new OldShop()));

        var order = Cluster.Invoke(worker, services =>
            services.GetPlainClient<OldShop.Stock, OldShop.Order, OldShop.Stock>().ProposeAsync(new()));

        Fails<RaftRequestException>("cannot read the command", () => test.Cluster.Await(order));
    }

    [Fact]
    public void Registration_needs_exactly_one_client_and_no_node()
    {
        Fails<InvalidOperationException>("have no client", () => Cluster.AddClient("w1", _ => { }));
        Fails<InvalidOperationException>("instead of AddRaft", () => Cluster.AddClient("w1", services => services.AddRaft(_ => { })));
        Fails<NotSupportedException>("several Raft clusters", () =>
            Cluster.AddClient("w1", services => AddCounter(services.AddRaftClient(_ => { }).AddStateMachine(new OldShop()).Services)));
    }

    [Fact]
    public void Wrong_option_fails_the_test() => Fails<PropertyViolationException>("SilenceTimeout is", () =>
        Cluster.AddClient("w1", services =>
            services.AddRaftClient(options => options.SilenceTimeout = TimeSpan.Zero).AddStateMachine(new OldShop())));

    [Fact]
    public void Client_that_is_made_by_hand_is_refused()
    {
        Fails<NotSupportedException>("w1 is simulated", () => Cluster.AddClient("w1", services => services.AddSingleton(Connect())));
        Fails<NotSupportedException>("w1 is simulated", () => Cluster.Invoke(Cluster.AddClient("w1", AddCounter), _ => Connect()));
        Fails<NotSupportedException>("S1 is simulated", () => Cluster.Invoke(ServiceCluster.S1, _ => Connect()));

        static object Connect() => RaftClient.Connect(new() { Cluster = "shop", Addresses = ["127.0.0.1:1"] }, new OldShop());
    }

    [Fact]
    public void Client_is_used_while_it_runs_and_restarted_while_it_does_not()
    {
        var worker = Cluster.AddClient("w1", AddCounter);
        Fails<InvalidOperationException>("w1 is already running", () => Cluster.Restart(worker));

        Cluster.PowerOff(worker);

        Fails<InvalidOperationException>("w1 is not running", () => test.Propose(worker, 1));
        Fails<InvalidOperationException>("w1 is not running", () => Cluster.Pause(worker, TimeSpan.Zero));
        Fails<InvalidOperationException>("w1 is not running", () => Cluster.PowerOff(worker));
    }

    [Fact]
    public void Client_belongs_to_one_cluster()
    {
        var worker = Cluster.AddClient("w1", AddCounter);
        using var other = new ClientCluster();

        Fails<ArgumentException>("another cluster", () => other.Cluster.Isolate(worker));
    }

    [Theory]
    [InlineData("Observe")]
    [InlineData("Changes")]
    [InlineData("ProposeInOrder")]
    public void Observer_that_throws_fails_the_test(string stream)
    {
        test.Call(test.Connect(), counter => Select(counter).Subscribe(_ => throw new InvalidOperationException("observer's mistake")));

        Fails<PropertyViolationException>("observer's mistake", () => test.Advance(seconds: 2));

        IObservable<int> Select(PlainClient<int, int, int> counter) => stream switch
        {
            "Observe" => counter.Observe(Total),
            "Changes" => counter.ObserveFeed().Select(_ => 0),
            _ => counter.ProposeInOrder(Observable.Return(1)),
        };
    }

    private static void Fails<T>(string text, Action action) where T : Exception =>
        Assert.Contains(text, Assert.Throws<T>(action).Message, StringComparison.Ordinal);
}

using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.Hosting.Simulation.ClientCluster;

namespace RxRaft.Hosting.Simulation;

[Trait(Category.Name, Category.Integration)]
public sealed class SimulatedClientTests : IDisposable
{
    private readonly ClientCluster test = new();

    private SimulatedCluster Cluster => test.Cluster;

    public void Dispose() => test.Dispose();

    [Fact]
    public void Addresses_and_certificates_of_production_are_replaced()
    {
        var section = TestOptions.CreateSection(("Cluster", "shop"), ("Addresses:0", "db.example:1"), ("Tls:CertificatePath", "no.pem"));

        var worker = Cluster.AddClient("w1", services => services.AddRaftClient(section).AddStateMachine(new Counter()));

        Assert.Equal(5, test.Cluster.Await(test.Propose(worker, 5)));
        Assert.DoesNotContain(test.Lines, line => line.Contains("w1  Warning", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Same_service_runs_in_a_client_and_in_a_node(bool isRemote)
    {
        var run = isRemote ? Cluster.Invoke(Cluster.AddClient("w1", AddCounter), UseAsync) : Cluster.Invoke(ServiceCluster.S1, UseAsync);

        Assert.Equal([1, 1, 1, 3, 6, 6, 6, 6], test.Cluster.Await(run));

        static async Task<int[]> UseAsync(IServiceProvider services)
        {
            var counter = services.GetPlainClient<int, int, int>();
            return
            [
                await counter.ProposeAsync(1),
                await counter.ReadAsync(Total),
                await counter.Observe(Total).FirstAsync(),
                .. await counter.ProposeResumable("numbers", _ => AsyncEnumerable.Range(2, 2)).ToListAsync(),
                await counter.ReadStateAsync().ConfigureAwait(false),
                (await counter.Client.ReadStaleAsync(Total)).Result,
                ((FeedItem<int>.Reset)await counter.Client.ReadFeedAsync().FirstAsync()).State,
            ];
        }
    }

    [Theory]
    [InlineData("crash")]
    [InlineData("kill")]
    [InlineData("stop")]
    [InlineData("pause")]
    [InlineData("isolate")]
    [InlineData("partition")]
    public void Commands_and_feed_continue_after_a_fault_of_the_leader(string fault) =>
        Assert.Equal(Enumerable.Range(1, 20), RunThroughFault(test, fault));

    [Fact]
    public void Seed_repeats_a_run_with_clients()
    {
        RunThroughFault(test, "kill");
        using var again = new ClientCluster();
        RunThroughFault(again, "kill");

        Assert.Contains(test.Lines, line => line.Contains("w2  Warning", StringComparison.Ordinal));
        Assert.Equal(test.Lines, again.Lines);
    }

    [Theory]
    [InlineData("kill", true)]
    [InlineData("crash", false)]
    [InlineData("isolate", false)]
    [InlineData("pause", false)]
    public void Client_notices_only_the_end_of_a_process_at_once(string fault, bool isNoticedAtOnce)
    {
        test.Connect();
        List<SimulationEvent.Logged> logs = [];
        Cluster.Events.OfType<SimulationEvent.Logged>().Where(log => log is { Process: "w1", Level: "Warning" }).Subscribe(logs.Add);

        Inject(Cluster, fault);

        test.Advance(1);
        Assert.Equal(isNoticedAtOnce, logs.Count > 0);
        test.Advance(4);        // an idle client begins to ping at the election
        Assert.NotEmpty(logs);
    }

    [Fact]
    public void Client_follows_the_leadership_to_a_node_that_was_added_and_restarted()
    {
        var worker = test.Connect();
        test.Cluster.Await(Operate(operations => operations.AddMemberAsync(Spare)));
        Cluster.PowerOff(Spare);
        Cluster.Restart(Spare);
        test.Advance(3);

        test.Cluster.Await(Operate(operations => operations.TransferLeadershipAsync(Spare)));

        Assert.Equal(1, test.Cluster.Await(test.Propose(worker, 1)));
        Assert.Equal(Spare, test.Call(worker, counter => counter.Client.GetOwner().CurrentNode));
    }

    [Fact]
    public void Connections_begin_with_the_current_value_show_a_loss_and_complete_with_the_client()
    {
        var worker = test.Connect();
        Cluster.Await(test.Propose(worker, 1));
        test.Advance(1);
        var connections = test.Call(worker, counter => counter.Client.GetOwner().Connections);
        var counts = new List<int>();

        connections.Select(all => all.Count(one => one.IsConnected)).DistinctUntilChanged().Append(-1).Subscribe(counts.Add);
        Assert.Equal([3], counts);

        Cluster.KillProcess(Cluster.Nodes[0]);
        test.Advance(1);
        _ = test.Call(worker, counter => counter.Client.GetOwner().DisposeAsync().AsTask());
        test.Advance(1);
        Assert.Equal([3, 2, 0, -1], counts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Command_of_an_isolated_client_is_applied_once_after_the_isolation(bool healsAll)
    {
        var worker = test.Connect();
        Cluster.Isolate(worker);
        var proposal = test.Propose(worker, 1);
        test.Advance(4);
        Assert.False(proposal.IsCompleted);

        if (healsAll) Cluster.Network.HealAll();
        else Cluster.Reconnect(worker);

        Assert.Equal(1, test.Cluster.Await(proposal));
        test.Advance(3);
        Assert.Equal(1, test.Cluster.Await(test.Propose(worker, 0)));
    }

    [Fact]
    public void Paused_client_continues_after_its_pause()
    {
        var worker = test.Connect();
        var proposal = test.Propose(worker, 1);

        Cluster.Pause(worker, TimeSpan.FromSeconds(3));

        test.Advance(2.9);
        Assert.False(proposal.IsCompleted);
        Assert.Equal(1, test.Cluster.Await(proposal));
    }

    [Fact]
    public void Call_of_a_crashed_client_dies_with_it()
    {
        var worker = test.Connect();
        var lost = test.Propose(worker, 100);

        Cluster.PowerOff(worker);
        Cluster.Restart(worker);
        test.Advance(11);

        Assert.Equal(1, test.Cluster.Await(test.Propose(worker, 1)));
        Assert.False(lost.IsCompleted);
    }

    [Theory]
    [InlineData("crashed", 1)]
    [InlineData("killed", 0)]
    [InlineData("stopped", 0)]
    public void Only_a_crash_leaves_connections_open_at_the_nodes(string end, int connected)
    {
        var worker = test.Connect();

        if (end == "crashed") Cluster.PowerOff(worker);
        else if (end == "killed") Cluster.KillProcess(worker);
        else Cluster.Stop(worker);
        test.Advance(0.1);

        Assert.False(Cluster.IsRunning(worker));
        Assert.Contains(test.Lines, line => line.EndsWith($"w1  {end}", StringComparison.Ordinal));
        Assert.Equal(connected, test.Cluster.Await(Operate(operations => operations.GetStatusAsync())).Clients.Count);
    }

    [Fact]
    public void Client_has_the_latency_of_the_network()
    {
        var worker = test.Connect();
        var start = Cluster.Now;

        Cluster.Network.Faults = NetworkFaults.None with { MinLatency = TimeSpan.Zero, MaxLatency = TimeSpan.FromMilliseconds(80) };
        test.Cluster.Await(test.Call(worker, counter => counter.Client.ReadStaleAsync(Total)));

        Assert.InRange((Cluster.Now - start).TotalMilliseconds, 80, 81);
    }

    [Fact]
    public void Calls_that_Switch_cancels_cost_no_real_time()
    {
        var worker = test.Connect();
        List<Task<int>> calls = [];
        var scheduler = Cluster.Invoke(worker, services => services.GetRequiredService<IScheduler>());
        var watch = Stopwatch.StartNew();

        test.Call(worker, counter => Observable.Interval(TimeSpan.FromMilliseconds(1), scheduler).Take(51)
            .Select(_ => Observable.FromAsync(token =>
            {
                calls.Add(counter.ProposeAsync(1, token));
                return calls[^1];
            }))
            .Switch().Subscribe());
        test.Advance(1);

        Assert.Equal(50, calls.Count(call => call.IsCanceled));
        Assert.True(calls[^1].IsCompletedSuccessfully);
        Assert.InRange(watch.Elapsed.TotalSeconds, 0, 30);      // a wait for each would take 100 s
    }

    /// <summary>Returns the results in the feed of one client, while another one sends a stream.</summary>
    private static List<int> RunThroughFault(ClientCluster test, string fault)
    {
        var (writer, reader) = (test.Connect("w1"), test.Connect("w2"));
        List<int> results = [];
        test.Call(reader, counter => counter.ObserveFeed().OfType<FeedItem<int>.Applied>().Subscribe(item =>
        {
            results.Add((int)item.Result!);
            test.Lines.Add($"{test.Cluster.Now}: {item.Result}");
        }));
        var scheduler = test.Cluster.Invoke(writer, services => services.GetRequiredService<IScheduler>());
        var commands = Observable.Interval(TimeSpan.FromMilliseconds(100), scheduler).Take(20).Select(_ => 1);
        test.Call(writer, counter => counter.ProposeInOrder(commands).Subscribe());
        test.Advance(1);
        Inject(test.Cluster, fault);
        test.Advance(7);
        return results;
    }

    private static void Inject(SimulatedCluster cluster, string fault)
    {
        var leader = cluster.Leader!.Value;
        switch (fault)
        {
            case "crash": cluster.PowerOff(leader); break;
            case "kill": cluster.KillProcess(leader); break;
            case "stop": cluster.Stop(leader); break;
            case "pause": cluster.Pause(leader, TimeSpan.FromMinutes(1)); break;
            case "isolate": cluster.Network.IsolateNode(leader); break;
            default:
                foreach (var node in cluster.Nodes)
                {
                    cluster.Network.BlockLink(leader, node);
                    cluster.Network.BlockLink(node, leader);
                }

                break;
        }
    }

    private T Operate<T>(Func<RaftOperations, T> call) =>
        Cluster.Invoke(Cluster.Leader!.Value, services => call(services.GetRequiredService<RaftOperations>()));
}

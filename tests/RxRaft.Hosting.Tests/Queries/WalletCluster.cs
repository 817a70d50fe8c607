using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using RxRaft.Testing;
using IWallets = RxRaft.IRaftClient<RxRaft.Hosting.Queries.Wallets>;

namespace RxRaft.Hosting.Queries;

/// <summary>Three hosted nodes with the wallets, and a remote client, in virtual time.</summary>
public abstract class WalletCluster : VirtualCluster
{
    private readonly FakeLogCollector log = new();
    private SimulatedClient client = null!;

    /// <remarks>Under load, queries also pause and skip states.</remarks>
    private protected enum Mode { Simulation, Development, Production, UnderLoad }

    private protected int MaxLevel { get; set; } = 1;

    private protected IEnumerable<string> Reports =>
        log.GetSnapshot().Where(record => record.Id.Name is "QueryKeysWrong" or "FeedFilterWrong").Select(record => record.Message);

    private protected static List<T> Collect<T>(IObservable<T> source)
    {
        var items = new List<T>();
        source.Subscribe(items.Add);
        return items;
    }

    private protected void Start(
        Mode mode, int seed = 1, RaftQuery[]? queries = null, int maxObservers = 10_000, bool failOnExceptions = true)
    {
        var random = new Random(seed);
        var options = SimulatedClusterOptions.Create(nodes: 3, (ulong)seed) with { CheckDeterminism = false, CustomizeNode = Customize };
        Create(options, Register, failOnExceptions && queries is null).Start();
        client = Cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new WalletMachine(2)));
        Advance(5);

        void Register(NodeId node, IServiceCollection services) => services
            .AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(log)))
            .AddRaft(_ => { }).AddStateMachine(new WalletMachine(MaxLevel, queries)).ServeClients();

        RaftNodeOptions Customize(RaftNodeOptions node) => node with
        {
            CheckDeterminism = mode == Mode.Development,
            Simulation = mode == Mode.Simulation ? node.Simulation : node.Simulation with
            {
                ReportWrongKeys = null,
                DrawQueryCost = mode == Mode.UnderLoad ? () => TimeSpan.FromMilliseconds(random.Next(20)) : null,
            },
            Protocol = node.Protocol with
            {
                Limits = new() { MaxObservers = maxObservers },
                Snapshots = new() { TrailingEntries = 1, MaxCatchUpBytes = 1 },
            },
        };
    }

    private protected StateMachineNode<Wallets> GetNode(NodeId node) => Cluster[node].Machines.Get<Wallets>();

    private protected IWallets GetClient(NodeId node) => Cluster.GetClient<Wallets>(node);

    private protected T Use<T>(Func<IWallets, T> call) => Use<IWallets, T>(client, call);

    /// <summary>Calls the remote client, or the first node.</summary>
    private protected T Use<T>(bool isRemote, Func<IWallets, T> call) => Use<IWallets, T>(isRemote ? client : Cluster.Nodes[0], call);

    private protected List<long> Observe(RaftQuery<Wallets, int, long> query, int owner)
    {
        var values = Use(wallets => Collect(wallets.Observe(query.For(owner))));
        Advance(0.2);
        return values;
    }

    private protected void Propose(params WalletCommand[] commands)
    {
        foreach (var result in Use(wallets => commands.Select(command => wallets.ProposeAsync(command)).ToList())) Cluster.Await(result);
        Advance(0.1);
    }
}

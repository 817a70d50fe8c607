using System.Linq;
using System.Reactive.Concurrency;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Three nodes with the default settings and a <see cref="Wallet"/>. The properties apply to the next start of a node.</summary>
internal sealed class WalletCluster : IDisposable
{
    public WalletCluster()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1) with
        {
            Protocol = ProtocolOptions.Default,
            CustomizeNode = node => node with { Parts = Part is null ? [] : [Part], Protocol = Configure(node.Protocol) },
        };
        Cluster = new(options, new HistoricalScheduler());
        RestartAll(new Wallet());
    }

    public SimulatedCluster Cluster { get; }

    public RaftPart<Balances, Payment, int>? Part { get; set; }

    public Func<ProtocolOptions, ProtocolOptions> Configure { get; set; } = settings => settings;

    public RaftNode<Balances, Payment, int> Main => Cluster.GetNode<Balances, Payment, int>(S1);

    public NodeId[] Stopped => [.. Cluster.Nodes.Where(node => Cluster.GetState(node).HasAlarm(AlarmKind.ApplyStopped))];

    public int ReadBalance() => Cluster.Await(Main.ReadAsync(state => state.ByAccount["Acme"]));

    public void Pay(params int[] amounts) => Pay(Main, "Acme", amounts);

    public void Pay(RaftNode<Balances, Payment, int> node, string account, params int[] amounts)
    {
        foreach (var amount in amounts) Cluster.Await(node.ProposeAsync(new(account, amount)));
        Cluster.RunFor(TimeSpan.FromSeconds(1.2));
    }

    public void AddPart()
    {
        Part = new Wallet().AsPart();
        RestartAll(new Wallet());
    }

    public void TakeSnapshot() => Assert.IsType<RequestOutcome.Done>(Cluster.Await(Main.Operators.TryTakeSnapshot()));

    public void RestartAll(Wallet release) => Restart(release, S1, S2, S3);

    public void Restart(Wallet release, params NodeId[] nodes)
    {
        foreach (var node in nodes) Cluster.Redeploy(node, () => Cluster.SetStateMachine(node, release));
        Cluster.RunFor(TimeSpan.FromSeconds(6));
    }

    public void Dispose() => Cluster.Dispose();
}

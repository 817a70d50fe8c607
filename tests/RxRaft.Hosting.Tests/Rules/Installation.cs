using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Rules;

/// <summary>Hosts in virtual time with the defaults of production, each with its own release of a state machine.</summary>
internal sealed class Installation : IDisposable
{
    private readonly Dictionary<NodeId, Action<RaftBuilder>> releases = [];
    private int lastNumber;

    public Installation(int nodes = 3, ulong seed = 1, Action<RaftBuilder>? first = null)
    {
        first ??= raft => raft.AddStateMachine(new Till());
        var options = (SimulatedClusterOptions.Create(nodes, seed) with { CheckDeterminism = false }).WithServices(
            (node, services) => releases.GetValueOrDefault(node, first)(services.AddRaft(raft => raft.CheckDeterminism = false)),
            failOnExceptions: false);
        Cluster = new(options, new HistoricalScheduler(new(2026, 1, 1, 0, 0, 0, default)));
        Cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons.ToArray())
            .Where(reason => reason is Reason.ResultDiffers or Reason.AlarmRaised)
            .Subscribe(reason => Log.Add(ReasonText.Format(reason)));
        Cluster.Start();
        Wait(8);
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>The alarms and the different results so far.</summary>
    public List<string> Log { get; } = [];

    public NodeId Leader => Cluster.AwaitLeader(TimeSpan.FromSeconds(60));

    public NodeId[] Followers => [.. Cluster.Nodes.Except([Leader])];

    public NodeId[] Stopped => [.. Cluster.RunningNodes.Where(node => FindAlarm(node, AlarmKind.ApplyStopped) is not null)];

    public IEnumerable<Alarm> Alarms => Cluster.RunningNodes.SelectMany(node => Cluster[node].Status.Alarms);

    public void Wait(double seconds) => Cluster.RunFor(TimeSpan.FromSeconds(seconds));

    public string? FindAlarm(NodeId node, AlarmKind kind) =>
        Cluster[node].Status.Alarms.FirstOrDefault(alarm => alarm.Kind == kind)?.Message;

    public void Stop(NodeId node)
    {
        if (Cluster.IsRunning(node)) Cluster.Stop(node);
        Assert.True(Cluster.TryRunUntil(_ => !Cluster.IsRunning(node), TimeSpan.FromSeconds(90)));
    }

    public void Start(NodeId node, Till release) => Start(node, raft => raft.AddStateMachine(release));

    public void Start(NodeId node, Action<RaftBuilder> release)
    {
        releases[node] = release;
        Cluster.Restart(node);
    }

    /// <summary>Stops the nodes gracefully and starts them with a release, one after the other.</summary>
    public void Roll(Till release, params IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            Stop(node);
            Start(node, release);
            Wait(5);
        }
    }

    public void KillAllAndStart(Till release)
    {
        foreach (var node in Cluster.Nodes) Cluster.KillProcess(node);
        foreach (var node in Cluster.Nodes) Start(node, release);
        Wait(10);
    }

    public void TakeSnapshots()
    {
        Wait(1);
        foreach (var node in Cluster.RunningNodes) Cluster.Await(BeginSnapshot(node));
    }

    public Task BeginSnapshot(NodeId node) =>
        Cluster.Invoke(node, services => services.GetRequiredService<RaftOperations>().TakeSnapshotAsync());

    public Withdraw CreateWithdrawal(int amount) => new(++lastNumber, amount);

    public Task<TResult> Begin<TState, TResult>(NodeId node, ICommand<TState, TResult> command, string? key = null) =>
        Cluster.Invoke(node, services =>
        {
            var client = services.GetRequiredService<IRaftClient<TState>>();
            return key is null ? client.ProposeAsync(command) : client.ProposeAsync(command, key);
        });

    public Answer Withdraw(int amount, NodeId? at = null) => Await(Begin(at ?? Leader, CreateWithdrawal(amount)));

    public TState Read<TState>(NodeId node) =>
        Await(Cluster.Invoke(node, services => services.GetRequiredService<IRaftClient<TState>>().ReadStateAsync()));

    public T Await<T>(Task<T> task)
    {
        Assert.True(Cluster.TryRunUntil(_ => task.IsCompleted, TimeSpan.FromSeconds(120)));
        return task.GetAwaiter().GetResult();
    }

    public void Dispose() => Cluster.Dispose();
}

using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Testing;

namespace RxRaft.Hosting.Releases;

/// <summary>A node or a remote client, as the program inside of it sees it.</summary>
internal sealed record Caller(string Name, Release Release, Func<Func<IServiceProvider, Task>, Task> Invoke);

/// <summary>Three hosted nodes in virtual time, with the defaults of production, and what an operator does to them.</summary>
internal sealed class Deployment : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly SimulatedCluster cluster;
    private readonly Dictionary<NodeId, Release> releases;
    private readonly List<(string Process, string Text)> errors = [];

    public Deployment(Release first, Mailbox mailbox)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1) with
        {
            Protocol = new RaftOptions().Protocol,
            CheckDeterminism = false,
        };
        releases = options.Configuration.Voters.ToDictionary(node => node, _ => first);
        cluster = new(options.WithServices(Register, failOnExceptions: false), new HistoricalScheduler());
        cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(line => errors.Add((line.Process, $"{line.Exception?.Message}")));
        cluster.Events.OfType<SimulationEvent.Halted>().Subscribe(halt => errors.Add(($"{halt.Node}", halt.Cause.Message)));
        cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<Reason.AlarmRaised>()
            .Where(raised => raised.Alarm.Kind != AlarmKind.IdentityRejected)       // of a member whose disk is being replaced
            .Subscribe(raised => RaisedAlarms.Add(raised.Alarm));
        cluster.Start().AwaitLeader();
        Wait(seconds: 3);

        void Register(NodeId node, IServiceCollection services)
        {
            services.AddSingleton(mailbox).AddHealthChecks().AddRaftReadiness();
            releases[node].AddTo(services.AddRaft(_ => { }).ServeClients());
        }
    }

    public IReadOnlyList<NodeId> Nodes => cluster.Nodes;

    public NodeId Leader => cluster.AwaitLeader();

    public NodeId Follower => Nodes.First(node => node != Leader);

    /// <summary>All that any node has raised so far.</summary>
    public List<Alarm> RaisedAlarms { get; } = [];

    public Caller this[NodeId node] => new($"{node}", releases[node], call => cluster.Invoke(node, call));

    public Caller AddClient(string name, Release release)
    {
        var client = cluster.AddClient(name, services => release.AddTo(services.AddRaftClient(_ => { })));
        Wait(seconds: 1);
        return new(name, release, call => cluster.Invoke(client, call));
    }

    public void Wait(double seconds) => cluster.RunFor(TimeSpan.FromSeconds(seconds));

    public bool WaitUntil(Func<bool> condition, TimeSpan? limit = null) => cluster.TryRunUntil(_ => condition(), limit ?? Patience);

    public T Call<T>(Caller caller, Func<IServiceProvider, Task<T>> call) => cluster.Await((Task<T>)caller.Invoke(call), Patience);

    public bool IsRunning(NodeId node) => cluster.IsRunning(node);

    public bool IsReady(NodeId node) =>
        IsRunning(node) && Call(this[node], CheckHealthAsync).Status is HealthStatus.Healthy;

    public bool HasStoppedApplying(NodeId node) =>
        IsRunning(node) && cluster[node].Status.Alarms.Any(alarm => alarm.Kind == AlarmKind.ApplyStopped);

    public int GetLevel(NodeId node) => cluster.GetState(node).CommittedMetadata.FeatureLevel;

    /// <summary>Returns the exceptions that the node has logged since its latest start.</summary>
    public string GetErrors(NodeId node) =>
        string.Join('\n', errors.Where(error => error.Process == $"{node}" && error.Text != "").Select(error => error.Text).Distinct());

    /// <summary>Describes all nodes, for the message of a failure.</summary>
    public override string ToString() => string.Join('\n', Nodes.Select(node => IsRunning(node)
        ? $"{node} runs, with the alarms [{string.Join("; ", cluster[node].Status.Alarms)}]"
        : $"{node} has exited: {GetErrors(node)}"));

    public void TakeSnapshot(NodeId node) => Operate(node, operations => operations.TakeSnapshotAsync());

    public void MakeLeader(NodeId node)
    {
        if (Leader != node) Operate(Leader, operations => operations.TransferLeadershipAsync(node));
    }

    public void EnsureCanStop(NodeId node) => Operate(Leader, operations => operations.EnsureCanStopAsync(node));

    public void Deploy(NodeId node, Release release)
    {
        Stop(node);
        Start(node, release);
    }

    /// <summary>Removes a member, and starts it with an empty disk.</summary>
    public void LoseDisk(NodeId node, Release release)
    {
        Stop(node);
        Operate(Leader, operations => operations.RemoveMemberAsync(node));
        cluster.WipeStorage(node);
        Start(node, release);
    }

    public void AddMember(NodeId node)
    {
        Operate(Leader, operations => operations.AddMemberAsync(node));
        Wait(seconds: 3);
    }

    public void Dispose() => cluster.Dispose();

    private static Task<HealthReport> CheckHealthAsync(IServiceProvider services) =>
        services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    private void Operate(NodeId node, Func<RaftOperations, Task> call) =>
        cluster.Await(cluster.Invoke(node, services => call(services.GetRequiredService<RaftOperations>())), Patience);

    private void Stop(NodeId node)
    {
        Wait(seconds: 2);       // a simulated stop does not wait for the digest with which the next start checks its replay
        if (IsRunning(node)) cluster.Stop(node);
        cluster.RunUntil(_ => !IsRunning(node), Patience);
    }

    private void Start(NodeId node, Release release)
    {
        releases[node] = release;
        errors.RemoveAll(error => error.Process == $"{node}");
        cluster.Restart(node);
        Wait(seconds: 5);
    }
}

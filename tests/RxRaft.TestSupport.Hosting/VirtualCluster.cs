using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Protocol;
using RxRaft.Storage;
using RxRaft.Testing;

namespace RxRaft.TestSupport;

/// <summary>The fixture for a cluster in virtual time. Tests with their own helpers derive from it.</summary>
public class VirtualCluster : IDisposable
{
    private readonly Dictionary<NodeId, Action<IServiceCollection>> programs = [];

    /// <summary>Starts three hosted nodes, and gives them the time for an election.</summary>
    public VirtualCluster(
        Action<IServiceCollection> program, bool failOnExceptions = true, bool checksQueryKeys = true, bool checksDeterminism = true)
        : this()
    {
        // That check runs every observed query after each command.
        var options = checksQueryKeys
            ? Defaults
            : Defaults with { CustomizeNode = node => node with { Simulation = node.Simulation with { ReportWrongKeys = null } } };
        Create(options with { CheckDeterminism = checksDeterminism }, (_, services) => program(services), failOnExceptions).Start();
        Advance(5);
    }

    /// <summary>For a derived class, which calls <see cref="Create"/>.</summary>
    protected VirtualCluster(TestScheduler? scheduler = null) => Scheduler = scheduler ?? new();

    public TestScheduler Scheduler { get; }

    public SimulatedCluster Cluster { get; private protected set; } = null!;

    /// <summary>Changes the options of a node, from its next start on.</summary>
    public Func<RaftNodeOptions, RaftNodeOptions> ConfigureNode { get; set; } = node => node;

    /// <summary>The transcript of hosted nodes.</summary>
    public List<string> Lines { get; } = [];

    public NodeId Leader => Cluster.Leader!.Value;

    public NodeId Follower => Followers.First();

    public IEnumerable<NodeId> Followers => Cluster.RunningNodes.Where(node => node != Leader);

    public static SimulatedClusterOptions Defaults => SimulatedClusterOptions.Create(nodes: 3, seed: 1);

    /// <summary>The default timeout of a wait.</summary>
    protected double MaxWaitSeconds { get; init; } = 10;

    /// <summary>Returns the comparer for a test in which the states of the nodes differ on purpose.</summary>
    public static IEqualityComparer<TState> AcceptAnyState<TState>() => EqualityComparer<TState>.Create((_, _) => true);

    /// <summary>Restarts nodes with another program, one at a time.</summary>
    public void Deploy(Action<IServiceCollection> program, params IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            programs[node] = program;
            if (Cluster.IsRunning(node)) Cluster.KillProcess(node);
            Cluster.Restart(node);
            Advance(5);
        }
    }

    /// <summary>Crashes all nodes, restarts them after a time, and gives them the time to recover.</summary>
    public void InterruptCluster(double seconds) => RestartCluster(whileDown: () => Advance(seconds));

    /// <summary>Puts another cluster at the same addresses. Its first node has this storage, and the others are blank.</summary>
    public void ReplaceCluster(StorageBackup first) => RestartCluster(whileDown: () => Cluster.ReplaceCluster(Cluster.Nodes[0], first));

    /// <summary>Returns the storage that a restore of a backup writes, for <see cref="ReplaceCluster"/>.</summary>
    public StorageBackup Restore(StorageBackup backup, DateTimeOffset date, bool isClone, ulong seed = 1)
    {
        var (old, random) = (backup.State, new SeededRandom(seed));
        return backup with { State = NewCluster.Create(old.Log, old.CurrentTerm, Cluster.Nodes[0], date, isClone, random.NextUInt64) };
    }

    public void TakeSnapshots()
    {
        Advance(1);
        foreach (var node in Cluster.RunningNodes)
        {
            var outcome = Cluster.Hosts is null
                ? Await(Cluster[node].Operators.TryTakeSnapshot())
                : Call(node, (RaftNode own) => own.Operators.TryTakeSnapshot());
            if (outcome is not RequestOutcome.Done) throw new InvalidOperationException($"{node} has taken no snapshot: {outcome}");
        }
    }

    /// <summary>Calls a service of a <see cref="NodeId"/> or of a <see cref="SimulatedClient"/>.</summary>
    public T Use<TService, T>(object process, Func<TService, T> call) where TService : notnull
    {
        return process is NodeId node ? Cluster.Invoke(node, Run) : Cluster.Invoke((SimulatedClient)process, Run);

        T Run(IServiceProvider services) => call(services.Resolve<TService>());
    }

    /// <summary>Calls a service, and advances time until the call has ended.</summary>
    public T Call<TService, T>(object process, Func<TService, Task<T>> call) where TService : notnull =>
        Cluster.Await(Use(process, call));

    public void Advance(double seconds) => Cluster.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Advances the time, and requires that a node has halted. After a halt, all other ways to advance throw.</summary>
    public void AdvanceThroughHalt(double seconds)
    {
        try
        {
            Advance(seconds);
        }
        catch (PropertyViolationException violation) when (violation.InnerException is not null)
        {
            return;
        }

        throw new InvalidOperationException("No node has halted");
    }

    public void RunUntil(Func<bool> condition, string description, double? seconds = null)
    {
        var limit = seconds ?? MaxWaitSeconds;
        if (!Cluster.TryRunUntil(_ => condition(), TimeSpan.FromSeconds(limit)))
            throw new LivenessException($"not within {limit} s: {description}, seed {Cluster.Seed}");
    }

    /// <summary>Advances time until all running nodes follow the same leader.</summary>
    public void AwaitLeader() => RunUntil(
        () => Cluster.Leader is { } leader && Cluster.RunningNodes.All(node => Cluster.GetState(node).LeaderId == leader),
        "a common leader", seconds: 10);

    public void Await(Task task, double? seconds = null) => Cluster.Await(task, TimeSpan.FromSeconds(seconds ?? MaxWaitSeconds));

    public T Await<T>(Task<T> task, double? seconds = null) => Cluster.Await(task, TimeSpan.FromSeconds(seconds ?? MaxWaitSeconds));

    /// <summary>Advances time until a task has failed, and returns its exception.</summary>
    public TException AwaitFailure<TException>(Task task, double? seconds = null) where TException : Exception
    {
        RunUntil(() => task.IsCompleted, "an answer", seconds);
        try
        {
            task.GetAwaiter().GetResult();
        }
        catch (TException failure)
        {
            return failure;
        }

        throw new InvalidOperationException($"The task has succeeded, but should throw a {typeof(TException).Name}");
    }

    public virtual void Dispose()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates a cluster of hosted nodes without starting it.</summary>
    protected SimulatedCluster Create(
        SimulatedClusterOptions options, Action<NodeId, IServiceCollection> program, bool failOnExceptions = true)
    {
        Cluster = new(AddConfigureNode(options).WithServices(Register, failOnExceptions), Scheduler);
        Transcript.Describe(Cluster).Subscribe(Lines.Add);
        return Cluster;

        void Register(NodeId node, IServiceCollection services)
        {
            if (programs.TryGetValue(node, out var deployed)) deployed(services);
            else program(node, services);
        }
    }

    /// <summary>Starts the initial members without hosts, and waits for nothing. All nodes must apply the same states.</summary>
    protected void Start<TState>(
        SimulatedClusterOptions options, RaftStateMachine<TState> stateMachine, IEqualityComparer<TState>? stateComparer = null)
    {
        Cluster = new StateMachineCluster<TState>(AddConfigureNode(options), stateMachine, Scheduler, stateComparer).Cluster;
        foreach (var member in options.Configuration.Members) Cluster.Restart(member);
    }

    private protected SimulatedClusterOptions AddConfigureNode(SimulatedClusterOptions options) =>
        options with { CustomizeNode = node => ConfigureNode(options.CustomizeNode(node)) };

    private void RestartCluster(Action whileDown)
    {
        foreach (var node in Cluster.Nodes) Cluster.PowerOff(node);
        whileDown();
        Cluster.Start();
        Advance(10);
    }
}

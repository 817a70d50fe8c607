using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Protocol;
using RxRaft.Testing;

namespace RxRaft.TestSupport;

/// <summary>Hosted nodes in virtual time, whose program a test can replace. A topic with a domain of its own derives from it.</summary>
public class VirtualCluster : IDisposable
{
    private readonly Dictionary<NodeId, Action<IServiceCollection>> programs = [];

    /// <summary>Starts three nodes, and gives them the time for an election.</summary>
    public VirtualCluster(Action<IServiceCollection> program, bool failOnExceptions = true, bool checksQueryKeys = true)
    {
        // That check runs every observed query after each command.
        var options = checksQueryKeys
            ? Defaults
            : Defaults with { CustomizeNode = node => node with { Simulation = node.Simulation with { ReportWrongKeys = null } } };
        Create(options, (_, services) => program(services), failOnExceptions).Start();
        Advance(5);
    }

    /// <summary>For a derived class, which calls <see cref="Create"/>.</summary>
    protected VirtualCluster() { }

    public TestScheduler Scheduler { get; } = new();

    public SimulatedCluster Cluster { get; private set; } = null!;

    /// <summary>The transcript.</summary>
    public List<string> Lines { get; } = [];

    public NodeId Leader => (NodeId)Cluster.Leader;

    public NodeId Follower => Cluster.RunningNodes.First(node => node != Leader);

    protected static SimulatedClusterOptions Defaults => SimulatedClusterOptions.Create(nodes: 3, seed: 1);

    /// <summary>Restarts nodes with another program, one at a time.</summary>
    public void Deploy(Action<IServiceCollection> program, params IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            programs[node] = program;
            if (Cluster.IsRunning(node)) Cluster.Kill(node);
            Cluster.Restart(node);
            Advance(5);
        }
    }

    public void TakeSnapshots()
    {
        Advance(1);
        foreach (var node in Cluster.RunningNodes)
        {
            var outcome = Call(node, (RaftNode own) => own.Operators.TryTakeSnapshot());
            if (outcome is not RequestOutcome.Done) throw new InvalidOperationException($"{node} has taken no snapshot: {outcome}");
        }
    }

    /// <summary>Calls a service of a <see cref="NodeId"/> or of a <see cref="SimulatedClient"/>.</summary>
    public T Use<TService, T>(object process, Func<TService, T> call) where TService : notnull
    {
        return process is NodeId node ? Cluster.Invoke(node, Run) : Cluster.Invoke((SimulatedClient)process, Run);

        T Run(IServiceProvider services) => call(services.GetRequiredService<TService>());
    }

    /// <summary>Calls a service, and advances time until the call has ended.</summary>
    public T Call<TService, T>(object process, Func<TService, Task<T>> call) where TService : notnull =>
        Cluster.Await(Use(process, call));

    public void Advance(double seconds) => Cluster.RunFor(TimeSpan.FromSeconds(seconds));

    public void Dispose()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates the cluster without starting it.</summary>
    protected SimulatedCluster Create(
        SimulatedClusterOptions options, Action<NodeId, IServiceCollection> program, bool failOnExceptions = true)
    {
        Cluster = new(options.WithServices(Register, failOnExceptions), Scheduler);
        Transcript.Describe(Cluster).Subscribe(Lines.Add);
        return Cluster;

        void Register(NodeId node, IServiceCollection services)
        {
            if (programs.TryGetValue(node, out var deployed)) deployed(services);
            else program(node, services);
        }
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Parts;

/// <summary>Three simulated nodes, whose program a test can replace.</summary>
internal sealed class PartCluster : IDisposable
{
    private readonly Dictionary<NodeId, Action<IServiceCollection>> programs = [];

    public PartCluster(Action<IServiceCollection> program, bool failOnExceptions = true, bool checksQueryKeys = true)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((node, services) => programs.GetValueOrDefault(node, program)(services), failOnExceptions);
        if (!checksQueryKeys)       // that check runs every observed query after each command
            options = options with { CustomizeNode = node => node with { Simulation = node.Simulation with { ReportWrongKeys = null } } };
        Cluster = new(options, new TestScheduler());
        Transcript.Describe(Cluster).Subscribe(Lines.Add);
        Cluster.Start();
        Advance(5);
    }

    public SimulatedCluster Cluster { get; }

    public List<string> Lines { get; } = [];

    public NodeId Leader => (NodeId)Cluster.Leader;

    public NodeId Follower => Cluster.RunningNodes.First(node => node != Leader);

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
            Assert.IsType<RequestOutcome.Done>(Call(node, (RaftNode own) => own.Operators.TryTakeSnapshot()));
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

    public void Dispose() => Cluster.Dispose();
}

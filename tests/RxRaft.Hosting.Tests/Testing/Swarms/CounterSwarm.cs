using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Swarms;

/// <summary>Swarms of a replicated counter, with only the faults that a test adds.</summary>
internal static class CounterSwarm
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static Swarm WithCounter(this Swarm swarm, int nodes = 1, Action<RaftBuilder>? register = null) =>
        swarm.Without(Faults.Default).WithNodes(nodes, (_, services) =>
        {
            var raft = services.AddRaft(_ => { }).AddStateMachine(new Counter()).ServeClients();
            register?.Invoke(raft);
        });

    public static Swarm WithCounterClients(this Swarm swarm, int count) =>
        swarm.WithClients(count, services => services.AddRaftClient(_ => { }).AddStateMachine(new Counter()));

    public static Task<int> IncrementAsync(IServiceProvider services) => services.GetPlainClient<int, int, int>().ProposeAsync(1);

    /// <summary>Returns a fault that lasts in every seed.</summary>
    public static Fault MakeLasting(Fault fault) => new(fault.Name, incident =>
    {
        fault.Begin(incident);
        incident.Duration = null;
    })
    {
        Targets = fault.Targets,
        TargetedWeight = 0,
        Alarms = fault.Alarms,
    };

    public static SwarmFailure AssertBreaks(RuleKind kind, string rule, Action<Swarm> configure)
    {
        var failure = Assert.Single(Swarm.Evaluate(seed: 1, configure).Failures);
        Assert.Equal((kind, rule), (failure.Kind, failure.Rule));
        return failure;
    }
}

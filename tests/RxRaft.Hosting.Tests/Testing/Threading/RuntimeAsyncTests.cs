using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

/// <summary>A service that is compiled with runtime async simulates as one that is compiled to state machines.</summary>
public sealed class RuntimeAsyncTests
{
    private static readonly Type WithStateMachines = typeof(AwaitingService);

    private static readonly Type WithRuntimeAsync =
        Assembly.Load("RxRaft.Verification.RuntimeAsync").GetType(WithStateMachines.FullName!, throwOnError: true)!;

    [Fact]
    public void Only_one_build_of_the_service_has_runtime_async()
    {
        Assert.All(GetAsyncMethods(WithRuntimeAsync), method => Assert.True(IsRuntimeAsync(method), method.Name));
        Assert.All(GetAsyncMethods(WithStateMachines), method => Assert.False(IsRuntimeAsync(method), method.Name));

        static bool IsRuntimeAsync(MethodInfo method) => method.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async);
    }

    [Fact]
    public void Cluster_has_the_same_transcript_with_runtime_async()
    {
        var expected = RunCluster(WithStateMachines);

        Assert.Contains(expected, line => line.EndsWith("timed out", StringComparison.Ordinal));
        Assert.Equal(expected, RunCluster(WithRuntimeAsync));
    }

    /// <remarks>
    /// No exception leaves a method here. Runtime async would not resume that method at all, but only the one that catches.
    /// So the swarm would see one wait less, and choose other waits for its faults.
    /// </remarks>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait(Category.Name, Category.Slow)]
    public void Swarm_has_the_same_trace_with_runtime_async(ulong seed)
    {
        var expected = RunSwarm(WithStateMachines, seed);

        Assert.Contains(expected, line => line.Contains("at an await", StringComparison.Ordinal));
        Assert.Equal(expected, RunSwarm(WithRuntimeAsync, seed));
    }

    private static List<MethodInfo> GetAsyncMethods(Type service)
    {
        var methods = service.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Where(method => method.Name.EndsWith("Async", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(methods);
        return methods;
    }

    private static List<string> RunCluster(Type service)
    {
        List<string> lines = [];
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((node, services) => Register(services, service, throwsToCaller: true, text => lines.Add($"{node} {text}")));
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        using var transcript = Transcript.Describe(cluster, messages: true).Subscribe(lines.Add);

        cluster.Start();
        cluster.RunFor(TimeSpan.FromSeconds(10.2));
        cluster.KillProcess(cluster.AwaitLeader());
        cluster.RunFor(TimeSpan.FromSeconds(10));
        return lines;
    }

    private static List<string> RunSwarm(Type service, ulong seed)
    {
        List<string> lines = [];
        var result = Swarm.Evaluate(
            seed,
            swarm => swarm.WithNodes(3, (process, services) =>
                Register(services, service, throwsToCaller: false, text => swarm.Note($"{process} {text}"))),
            lines.Add);
        Assert.Empty(result.Failures);
        return lines;
    }

    private static void Register(IServiceCollection services, Type service, bool throwsToCaller, Action<string> note)
    {
        services.AddRaft(_ => { }).AddStateMachine(new Counter());
        services.AddSingleton(provider =>
        {
            Func<Task<int>> propose = () => provider.GetPlainClient<int, int, int>().ProposeAsync(1);
            return (IHostedService)ActivatorUtilities.CreateInstance(provider, service, propose, note, throwsToCaller);
        });
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Testing;

namespace RxRaft.TestSupport;

/// <summary>A simulated cluster with a replicated counter, whose services are functions of the test that write notes.</summary>
public sealed class ServiceCluster : VirtualCluster
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    public static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    /// <param name="background">The body of a <see cref="BackgroundService"/>.</param>
    /// <param name="leader">The body of a leader service.</param>
    public ServiceCluster(
        Func<ServiceContext, Task>? background = null, Func<ServiceContext, Task>? leader = null, int nodes = 3, ulong seed = 1,
        bool failOnExceptions = true, Action<IServiceCollection>? register = null, double maxClockDrift = 0)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed) with { MaxClockDrift = maxClockDrift };
        Create(options, Register, failOnExceptions);

        void Register(NodeId node, IServiceCollection services)
        {
            register?.Invoke(services);
            var raft = services.AddRaft(_ => { }).AddStateMachine(new Counter());
            if (leader is not null)
                raft.AddLeaderService<LeaderWork>().Services
                    .AddScoped(provider => new LeaderWork(stop => leader(new(this, node, provider, stop))));
            if (background is not null)
                services.AddHostedService(provider => new Background(stop => background(new(this, node, provider, stop))));
        }
    }

    public List<(TimeSpan At, NodeId Node, string Text)> Notes { get; } = [];

    public IEnumerable<string> Texts => Notes.Select(note => note.Text);

    /// <summary>Starts all nodes, and advances the scheduler directly, as a test in the style of Rx does.</summary>
    public ServiceCluster Run(double seconds)
    {
        Cluster.Start();
        return Advance(seconds);
    }

    public new ServiceCluster Advance(double seconds)
    {
        Scheduler.AdvanceBy((seconds * Second).Ticks);
        return this;
    }

    private sealed class Background(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }

    private sealed class LeaderWork(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}

/// <summary>What a service of a <see cref="ServiceCluster"/> would inject.</summary>
public sealed record ServiceContext(ServiceCluster Test, NodeId Id, IServiceProvider Services, CancellationToken Stop)
{
    public TimeProvider Time { get; } = Services.GetRequiredService<TimeProvider>();

    public IScheduler Scheduler { get; } = Services.GetRequiredService<IScheduler>();

    public PlainNode<int, int, int> Node => Services.GetPlainNode<int, int, int>();

    public Task Sleep(double seconds)
    {
        var time = Time;
        return Task.Delay(seconds * ServiceCluster.Second, time, Stop);
    }

    /// <summary>Not thread-safe on purpose: code of the simulation never runs in parallel.</summary>
    public void Note(string text) => Test.Notes.Add((Test.Cluster.Now, Id, text));
}

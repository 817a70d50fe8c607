using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Work;

/// <summary>Leader work that fails in some processes, such as those that cannot reach the database.</summary>
public sealed class UnhealthyLeaderTests : IDisposable
{
    private readonly System.Collections.Generic.HashSet<NodeId> unhealthy = [];
    private readonly List<NodeId> starts = [];
    private SimulatedCluster cluster = null!;
    private NodeId? working;

    /// <summary>What unhealthy work does before it throws.</summary>
    private Func<TimeProvider, CancellationToken, Task> fail = (_, _) => Task.CompletedTask;

    private int HandOverCount => Enumerable.Range(1, starts.Count - 1).Count(next => starts[next] != starts[next - 1]);

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(0, 40), InlineData(100, 310)]
    [Trait(Category.Name, Category.Slow)]
    public void Work_that_fails_keeps_its_leader_and_its_alarm(int secondsPerFailure, int alarmAfter)
    {
        fail = (time, stop) => Task.Delay(TimeSpan.FromSeconds(secondsPerFailure), time, stop);
        var leader = Start();
        unhealthy.UnionWith(cluster.Nodes);
        Advance(alarmAfter);

        Assert.False(cluster.TryRunUntil(_ => !HasAlarm(leader, AlarmKind.LeaderWorkFailing), TimeSpan.FromSeconds(400)));
        Assert.Equal(0, HandOverCount);
    }

    [Fact]
    public void Alarm_ends_when_an_operator_has_moved_the_work_to_a_healthy_voter()
    {
        var leader = Start();
        unhealthy.Add(leader);
        Advance(40);

        cluster.Await(cluster.Invoke(leader, services => services.GetRequiredService<RaftOperations>().TransferLeadershipAsync()));
        Advance(2);

        Assert.Equal(cluster.Leader!.Value, working);
        Assert.Empty(cluster.Nodes.SelectMany(node => cluster[node].Status.Alarms));
    }

    [Fact]
    public void Work_that_never_returns_after_its_progress_timeout_leaves_the_leader()
    {
        fail = (_, _) => new TaskCompletionSource().Task;
        var leader = Start(progressTimeout: TimeSpan.FromSeconds(5));
        unhealthy.Add(leader);

        Advance(18);

        Assert.Equal((1, cluster.Leader!.Value), (HandOverCount, working));
        Assert.True(HasAlarm(leader, AlarmKind.LeaderWorkStuck));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Work_that_returns_late_everywhere_does_not_move_the_leadership_in_circles()
    {
        fail = (time, _) => Task.Delay(TimeSpan.FromSeconds(25), time, CancellationToken.None);
        Start(progressTimeout: TimeSpan.FromSeconds(5));
        unhealthy.UnionWith(cluster.Nodes);

        Advance(1_300);

        Assert.InRange(HandOverCount, 1, 3);
    }

    private bool HasAlarm(NodeId node, AlarmKind kind) => cluster[node].Status.Alarms.Any(alarm => alarm.Kind == kind);

    /// <returns>The leader.</returns>
    private NodeId Start(TimeSpan? progressTimeout = null)
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices(Add, failOnExceptions: false), new TestScheduler());
        cluster.Start();
        Advance(5);
        return cluster.Leader!.Value;

        void Add(NodeId node, IServiceCollection services) => services
            .AddScoped(provider => new Service(stop => WorkAsync(node, provider, stop)))
            .AddRaft(_ => { })
            .AddLeaderService<Service>(progressTimeout);
    }

    private async Task WorkAsync(NodeId node, IServiceProvider services, CancellationToken stop)
    {
        var time = services.GetRequiredService<TimeProvider>();
        starts.Add(node);
        while (!unhealthy.Contains(node))
        {
            working = node;
            services.GetRequiredService<WorkContext>().ReportProgress();
            await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
        }

        working = null;
        await fail(time, stop);
        throw new TimeoutException();
    }

    private void Advance(double seconds) => cluster.RunFor(TimeSpan.FromSeconds(seconds));

    private sealed class Service(Func<CancellationToken, Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(stoppingToken);
    }
}

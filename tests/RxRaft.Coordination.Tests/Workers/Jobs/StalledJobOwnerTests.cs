using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>Three nodes have a job for every ten seconds. A node that applies nothing still renews its lease.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class StalledJobOwnerTests : IDisposable
{
    private readonly List<NodeId> starts = [], completions = [];
    private readonly SimulatedCluster cluster;
    private TimeSpan runTime = TimeSpan.FromSeconds(4);

    public StalledJobOwnerTests()
    {
        cluster = new(SimulatedClusterOptions.Create(3, seed: 1).WithServices(AddJob, failOnExceptions: false), new TestScheduler());
        cluster.Start();
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Job_leaves_a_node_that_cannot_see_that_it_is_due()
    {
        Advance(17);
        var stalled = completions[^1];
        completions.Clear();

        cluster.FreezeStateMachine(stalled, TimeSpan.FromHours(1));
        Advance(80);

        Assert.Contains(completions, node => node != stalled);
    }

    [Fact]
    public void Overdue_run_continues_at_a_healthy_node()
    {
        runTime = TimeSpan.FromSeconds(100);

        Advance(115);

        Assert.Equal([starts[0]], completions);
    }

    private void Advance(int seconds) => cluster.RunFor(TimeSpan.FromSeconds(seconds));

    private void AddJob(NodeId node, IServiceCollection services) => services
        .AddScoped(own => new Report(this, node, own.GetRequiredService<TimeProvider>()))
        .AddRaft(_ => { })
        .AddJob<Report>("report", "*/10 * * * * *");

    private sealed class Report(StalledJobOwnerTests test, NodeId node, TimeProvider time) : IScheduledJob
    {
        public async Task ExecuteAsync(JobContext run, CancellationToken cancellationToken)
        {
            test.starts.Add(node);
            await Task.Delay(test.runTime, time, cancellationToken);
            test.completions.Add(node);
        }
    }
}

using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>Work in three voters that kills its process after 5 s. A voter returns after 10 s, 20 s and so on, as in Kubernetes.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class DeadlyWorkTests
{
    private readonly Queue<NodeId> doomed = [];
    private readonly List<NodeId> crashes = [];

    [Theory]
    [InlineData("job", "JobFailing"), InlineData("service", "PartitionsUnserved"), InlineData("partition", "PartitionsUnserved")]
    [Trait(Category.Name, Category.Slow)]
    public void Quorum_outlives_work_that_kills_its_process_and_an_alarm_names_it(string kind, string alarm)
    {
        using var cluster = Start(kind);
        var (secondsWithoutQuorum, alarms) = (0, new System.Collections.Generic.HashSet<string>());
        for (var second = 0; second < 600; second++)
        {
            cluster.RunFor(TimeSpan.FromSeconds(1));
            if (doomed.TryDequeue(out var node) && cluster.IsRunning(node)) Kill(cluster, node);
            if (cluster.RunningNodes.Count < 2) secondsWithoutQuorum++;
            var raised = cluster.RunningNodes.SelectMany(one => cluster[one].Status.Alarms);
            alarms.UnionWith(raised.Where(one => one.Message.Contains(CrashLoop.Error)).Select(one => one.Kind.Name));
        }

        Assert.InRange(crashes.Count, 5, 12);
        Assert.InRange(secondsWithoutQuorum, 0, 10);
        Assert.Equal([alarm], alarms);
    }

    [Fact]
    public void Two_crashes_in_a_row_do_not_delay_healthy_work()
    {
        using var fleet = new WorkerFleet();
        var workers = "abc".ToDictionary(name => $"{name}", name => fleet.Add($"{name}", partitions: 1));
        for (var crash = 0; crash < 2; crash++)
        {
            fleet.Kill(workers[fleet.Running.Single().Worker]);
            fleet.Advance(11);
        }

        Assert.Single(fleet.Running);
    }

    [Theory, InlineData(1), InlineData(3)]
    public void Owners_that_end_while_the_voters_are_paused_are_no_crash_loop(int voters)
    {
        using var fleet = new WorkerFleet(nodes: voters);
        var owner = fleet.Add("first", partitions: 1);
        for (var outage = 0; outage < 6; outage++)
        {
            var next = fleet.Add($"next{outage}", partitions: 1);
            foreach (var node in fleet.Cluster.Nodes) fleet.Cluster.Pause(node, TimeSpan.FromSeconds(12));
            fleet.Advance(7);
            fleet.Kill(owner);
            fleet.Advance(5 + 15);
            owner = next;

            Assert.Equal($"next{outage}1", fleet.Shares);
        }
    }

    [Fact]
    public void Outage_of_the_voters_does_not_end_a_crash_loop()
    {
        using var fleet = new WorkerFleet(nodes: 1);
        var workers = "abcdef".ToDictionary(name => $"{name}", name => fleet.Add($"{name}", partitions: 1));
        for (var crash = 0; crash < 4; crash++)
        {
            if (crash == 2) fleet.Cluster.Pause(fleet.Cluster.Nodes[0], TimeSpan.FromSeconds(6));
            fleet.Kill(workers[fleet.Running.Single().Worker]);
            fleet.Advance(crash == 2 ? 22 : 11);
        }

        Assert.Empty(fleet.Running);
    }

    [Fact]
    public void Owners_that_die_six_minutes_apart_cause_neither_a_delay_nor_an_alarm()
    {
        using var fleet = new WorkerFleet { ReportsProgress = false };
        var owner = fleet.Add("first", partitions: 1);
        for (var crash = 0; crash < 9; crash++)
        {
            var next = fleet.Add($"next{crash}", partitions: 1);
            fleet.Advance(360);
            fleet.Kill(owner);
            fleet.Advance(13);
            owner = next;

            Assert.Equal((1, ""), (fleet.Running.Count, fleet.Alarm));
        }
    }

    [Fact]
    public void Replica_that_crashes_for_its_own_reasons_does_not_slow_down_the_partitions_it_gets()
    {
        using var fleet = new WorkerFleet();
        fleet.Add("a", partitions: 4);
        for (var crash = 0; crash < 5; crash++)
        {
            var replica = fleet.Add($"b{crash}", partitions: 4);
            fleet.Advance(45);
            fleet.Kill(replica);
            fleet.Advance(11);

            Assert.Equal("a4", fleet.Shares);
        }
    }

    [Fact]
    public void Members_that_were_dead_before_they_got_the_work_do_not_count()
    {
        using var fleet = new WorkerFleet(nodes: 1);
        var workers = "abcdefgh".Select(name => fleet.Add($"{name}", partitions: 64)).ToList();
        foreach (var worker in workers[1..])
        {
            fleet.Kill(worker);
            fleet.Advance(0.5);
        }

        fleet.Advance(11);

        Assert.Equal("a64", fleet.Shares);
    }

    [Fact]
    public void Owners_that_die_at_the_first_step_of_the_work_count()
    {
        using var fleet = new WorkerFleet(nodes: 1);
        var workers = "abcd".ToDictionary(name => $"{name}", name => fleet.Add($"{name}", partitions: 1));
        for (var crash = 0; crash < 3; crash++)
        {
            fleet.Cluster.RunUntil(_ => fleet.Running.Count == 1, TimeSpan.FromSeconds(12));
            fleet.Kill(workers[fleet.Running.Single().Worker]);
        }

        fleet.Advance(19);
        Assert.Empty(fleet.Running);
        fleet.Advance(2);
        Assert.Single(fleet.Running);
    }

    private SimulatedCluster Start(string kind) => new SimulatedCluster(
        SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((node, services) =>
        {
            var raft = services.AddTransient(own => new Work(this, node, own, kind == "service")).AddRaft(_ => { }).AddWorkers();
            if (kind == "job") raft.AddJob<Work>("report", "* * * * *");
            else if (kind == "service") raft.AddSingletonService<Work>(OnLeaseLost.Restart, "report");
            else services.AddSingleton<IHostedService>(own => own.GetRequiredService<Work>());
        }),
        new TestScheduler()).Start();

    private void Kill(SimulatedCluster cluster, NodeId node)
    {
        cluster.KillProcess(node);
        cluster.Schedule(TimeSpan.FromSeconds(Math.Min(300, 10 << crashes.Count(dead => dead == node))), () => cluster.Restart(node));
        crashes.Add(node);
    }

    private sealed class Work(DeadlyWorkTests test, NodeId node, IServiceProvider services, bool isService)
        : BackgroundService, IScheduledJob
    {
        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) =>
            RunAsync(isDeadly: true, context: null, cancellationToken);

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => isService
            ? RunAsync(isDeadly: true, services.GetRequiredService<WorkContext>(), stoppingToken)
            : RunPartitionsAsync(stoppingToken);

        private Task RunPartitionsAsync(CancellationToken stoppingToken) => services.GetRequiredService<RaftWorkers>()
            .Join("report", partitions: 6)
            .RunWhileOwnerAsync((partition, stop) => RunAsync(isDeadly: partition.Number == 4, partition, stop), stoppingToken);

        private async Task RunAsync(bool isDeadly, WorkContext? context, CancellationToken stop)
        {
            var time = services.GetRequiredService<TimeProvider>();
            context?.ReportProgress();
            await Task.Delay(TimeSpan.FromSeconds(5), time, stop);
            if (isDeadly) test.doomed.Enqueue(node);
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stop);
        }
    }
}

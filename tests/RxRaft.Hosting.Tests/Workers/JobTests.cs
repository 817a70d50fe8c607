using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A job for 3 o'clock, and a singleton service. The simulation begins at midnight on the first of a month.</summary>
public sealed class JobTests : IDisposable
{
    private readonly WorkerFleet fleet = new();
    private readonly List<(string Process, JobRun Run)> starts = [];
    private readonly Dictionary<string, SimulatedClient> clients = [];
    private Func<string, TimeProvider, CancellationToken, Task> work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(8), time, stop);

    private SimulatedCluster Cluster => fleet.Cluster;

    /// <summary>The day, the hour and the attempt of each start.</summary>
    private string Runs => string.Join(", ", starts.Select(one => $"{one.Run.Occurrence.Day}.{one.Run.Occurrence.Hour}#{one.Run.Attempt}"));

    private SimulatedClient Owner => clients[starts[^1].Process];

    private string Alarm => Cluster[fleet.Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.JobOverdue)?.Message ?? "";

    public void Dispose() => fleet.Dispose();

    [Fact]
    public void Each_occurrence_runs_once()
    {
        AddReplicas("a", "b", "c");
        foreach (var hours in new[] { 3, 24, 24 }) Skip(hours, seconds: 15);

        Assert.Equal("1.3#1, 2.3#1, 3.3#1", Runs);
        var row = fleet.Operate(own => own.DescribePartsAsync(10, default)).Single(table => table.Title == "jobs").Rows.Single();
        Assert.Matches(@"^report\|UTC 0 3 \* \* \*\|waiting\|.*-04 03:00:00Z\|.*-03 03:00:00Z\|8.\d s", string.Join('|', row));
    }

    [Theory]
    [InlineData("kill"), InlineData("stop"), InlineData("pause"), InlineData("isolate")]
    public void Interrupted_run_is_repeated_with_its_occurrence_and_a_higher_token(string fault)
    {
        work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(20), time, stop);
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        if (fault == "kill") Cluster.Kill(Owner);
        else if (fault == "stop") Cluster.Stop(Owner);
        else if (fault == "pause") Cluster.Pause(Owner, TimeSpan.FromSeconds(18));
        else Cluster.Isolate(Owner);
        fleet.Advance(45);

        Assert.Equal("1.3#1, 1.3#2", Runs);
        Assert.True(starts[1].Run.FencingToken > starts[0].Run.FencingToken);
    }

    [Fact]
    public void Run_that_returns_because_of_its_token_is_not_complete()
    {
        work = (_, time, stop) => Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(8), time, stop));
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        fleet.Advance(15);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Fact]
    public void Run_that_completes_in_an_outage_of_the_cluster_is_not_repeated()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 6);
        fleet.InterruptCluster(seconds: 30);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void Only_the_latest_of_the_missed_occurrences_runs()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Cluster.Stop(Owner);
        fleet.Advance(1);
        Skip(hours: 80, seconds: 5);
        AddReplicas("b");
        fleet.Advance(20);

        Assert.Equal(("1.3#1, 4.3#1", starts[0].Run.Occurrence), (Runs, starts[1].Run.LastCompleted));
    }

    [Fact]
    public void Long_run_delays_the_next_one_and_is_overdue()
    {
        var end = new TaskCompletionSource();
        work = (_, _, _) => end.Task;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 70);
        Assert.Equal("", Alarm);

        Skip(hours: 24, seconds: 6);
        Assert.Equal("1.3#1", Runs);
        Assert.Matches("'report' was due at .*-01 03:00:00Z, and has not completed", Alarm);

        Cluster.Invoke(Owner, _ => end.SetResult());
        fleet.Advance(5);
        Assert.Equal(("1.3#1, 2.3#1", ""), (Runs, Alarm));
    }

    [Fact]
    public void Job_moves_after_its_third_failure()
    {
        work = (process, _, _) => process == starts[0].Process ? throw new TimeoutException() : Task.CompletedTask;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 60);

        Assert.Equal("1.3#1, 1.3#2, 1.3#3, 1.3#4", Runs);
        Assert.NotEqual(starts[0].Process, starts[^1].Process);
    }

    [Fact]
    public void Job_moves_also_if_each_attempt_fails_late()
    {
        work = async (process, time, stop) =>
        {
            if (process != starts[0].Process) return;

            await Task.Delay(TimeSpan.FromSeconds(200 + 15 * starts.Count), time, stop);
            throw new TimeoutException();
        };
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 720);

        Assert.Equal("aaab", string.Concat(starts.Select(start => start.Process)));
    }

    [Fact]
    public void Job_stays_if_each_occurrence_completes()
    {
        work = (_, _, _) => starts[^1].Run.Attempt == 1 ? throw new TimeoutException() : Task.CompletedTask;
        foreach (var name in new[] { "a", "b" }) Add(name, raft => raft.AddJob<Report>("report", "*/10 * * * * *"));
        fleet.Advance(60);

        Assert.Equal(new string('a', 12), string.Concat(starts.Select(start => start.Process)));
    }

    [Fact]
    public void Job_continues_after_a_wrong_wall_clock_was_corrected()
    {
        AddReplicas("a");
        foreach (var days in new[] { 366, 0 })
        {
            foreach (var node in Cluster.Nodes) Cluster.SetWallClockOffset(node, TimeSpan.FromDays(days));
            fleet.Advance(20);
        }

        Cluster.Stop(Owner);        // or wait for an hour
        AddReplicas("b");
        Skip(hours: 3, seconds: 15);

        Assert.Equal(("31.3#1, 1.3#1", null), (Runs, starts[1].Run.LastCompleted));
    }

    [Fact]
    public void Job_with_a_missing_dependency_fails_at_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(options => (options.Cluster, options.Addresses) = ("a", ["127.0.0.1:1"]))
            .AddJob<Report>("a", "@daily");
        using var host = builder.Build();

        Assert.Contains("Report needs a RxRaft.Hosting.JobTests", Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    [Fact]
    public void New_replica_does_not_interrupt_a_run()
    {
        Add("busy", raft => raft.AddJob<Report>("report", "0 3 * * *").AddJob<Report>("other", "0 0 1 6 *"));
        Skip(hours: 3, seconds: 3);
        AddReplicas("idle");
        fleet.Advance(15);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void New_schedule_counts_from_its_deployment()
    {
        AddReplicas("old");
        Skip(hours: 12, seconds: 15);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Cluster.Stop(Owner);
        fleet.Advance(5);
        Skip(hours: 15, seconds: 15);
        Assert.Equal("1.3#1", Runs);

        Skip(hours: 1, seconds: 15);
        Assert.Equal("1.3#1, 2.4#1", Runs);
    }

    [Fact]
    public void Job_without_a_process_is_overdue_until_it_is_forgotten()
    {
        AddReplicas("a");
        Cluster.Stop(clients["a"]);
        fleet.Advance(1);
        Skip(hours: 3, seconds: 70);
        Assert.Contains("has not started", Alarm);

        fleet.Operate(operations => operations.ForgetJobAsync("report"));
        fleet.Advance(3);
        Assert.Equal("", Alarm);
        Assert.Throws<RaftRequestException>(() => fleet.Operate(operations => operations.ForgetJobAsync("report")));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Forgotten_job_gives_up_an_occurrence_that_hangs_or_fails(bool hangs)
    {
        work = (_, time, stop) => hangs ? Task.Delay(Timeout.InfiniteTimeSpan, time, stop) : throw new FormatException();
        AddReplicas("a");
        Skip(hours: 3, seconds: 10);
        fleet.Operate(operations => operations.ForgetJobAsync("report"));
        starts.Clear();
        work = (_, _, _) => Task.CompletedTask;
        fleet.Advance(15);
        Skip(hours: 24, seconds: 5);

        Assert.Equal("2.3#1", Runs);
    }

    [Fact]
    public void Singleton_service_runs_in_one_live_process()
    {
        foreach (var name in new[] { "a", "b" }) Add(name, raft => raft.AddSingletonService<Report>("report"));
        Assert.Single(starts);

        Cluster.Kill(Owner);
        fleet.Advance(12);
        Assert.Equal(["a", "b"], starts.Select(start => start.Process));
        Assert.True(starts[1].Run.FencingToken > starts[0].Run.FencingToken);
    }

    [Fact]
    public void Mistakes_fail_at_the_registration()
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { }).AddJob<Report>("report", "@daily").AddWorkers();

        Assert.Throws<ArgumentException>("name", () => raft.AddJob<Report>("report", "@hourly"));
        Assert.Throws<ArgumentException>("name", () => raft.AddSingletonService<Report>("a/b"));
        Assert.Throws<ArgumentException>("cron", () => raft.AddJob<Report>("0 3 * * *", "swapped"));
        Assert.Contains("before any job", Assert.Throws<InvalidOperationException>(() => raft.AddWorkers(new())).Message);
    }

    [Fact]
    public void Client_cannot_act_on_the_lease_or_the_job_of_another()
    {
        AddReplicas("a");
        Add("stranger", raft => raft.AddWorkers());
        var table = Cluster[fleet.Leader].GetPart(WorkersPart.Instance).LatestState.State;
        var (id, member) = table.Groups["job:report"].Members.Single();
        var (key, lease) = (new MemberKey("job:report", id), table.GetLease(member));
        var owner = new JobOwner(key, lease.Holder, table.Groups[key.Group].Records[0].Assignment!.Token);
        var renew = new LeaseCommand.Renew(lease, KnownToken: 0, Released: default, SeenToken: 0);
        WorkerCommand[] commands =
        [
            new WorkerCommand.Report(lease, Sequence: 99, Node: 0, default, default), new WorkerCommand.Drain(0),
            new WorkerCommand.ForLeases(new LeaseCommand.Open(lease with { Number = 9 }, TimeSpan.FromSeconds(1), "", 0)),
            new WorkerCommand.ForLeases(new LeaseCommand.Close(lease)),
            new WorkerCommand.ForLeases(new LeaseCommand.Release(lease, default)),
            new WorkerCommand.ForLeases(new LeaseCommand.Revoke(lease)), new WorkerCommand.ForLeases(renew),
            new WorkerCommand.PlanJob(owner, "", default), new WorkerCommand.ForgetJob(key.Group),
            new WorkerCommand.StartJob(owner, default, default), new WorkerCommand.CompleteJob(owner, default, default),
        ];

        foreach (var command in commands)
            Assert.Equal(RejectionCause.NotAllowed, Assert.Throws<RaftRequestException>(() => Propose(command)).Cause);
        Assert.Contains("its own leases", $"{Call(one => one.TryRenewAsync(RenewalFormat.WriteRequest(renew), default))}");

        WorkerResult Propose(WorkerCommand command) => Call(client => client.ProposeAsync(command));

        T Call<T>(Func<RaftClient<WorkerTable, WorkerCommand, WorkerResult>, Task<T>> request) =>
            Cluster.Await(Cluster.Invoke(clients["stranger"], services =>
                request((RaftClient<WorkerTable, WorkerCommand, WorkerResult>)
                    services.GetRequiredService<IRaftClient<WorkerTable, WorkerCommand, WorkerResult>>())));
    }

    private void AddReplicas(params string[] names)
    {
        foreach (var name in names) Add(name, raft => raft.AddJob<Report>("report", "0 3 * * *"));
    }

    private void Add(string name, Action<RaftClusterBuilder> register)
    {
        clients[name] = Cluster.AddClient(name, services =>
            register(services.AddScoped(own => new Report(this, name, own.GetRequiredService<TimeProvider>())).AddRaftClient(_ => { })));
        fleet.Advance(1);
    }

    private void Skip(int hours, int seconds)
    {
        Cluster.AdvanceWallClock(TimeSpan.FromHours(hours));
        fleet.Advance(seconds);
    }

    private sealed class Report(JobTests test, string process, TimeProvider time) : IScheduledJob, ISingletonService
    {
        public Task ExecuteAsync(JobRun run, CancellationToken cancellationToken)
        {
            test.starts.Add((process, run));
            return test.work(process, time, cancellationToken);
        }

        public Task ExecuteAsync(long fencingToken, CancellationToken cancellationToken) =>
            ExecuteAsync(new JobRun(default, fencingToken), cancellationToken);
    }
}

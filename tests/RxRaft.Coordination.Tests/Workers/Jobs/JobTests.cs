using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>The registration of a job, its ordinary runs, and what they report.</summary>
public sealed class JobTests : JobScenario
{
    [Fact]
    public void Each_occurrence_runs_once()
    {
        AddReplicas("a", "b", "c");
        foreach (var hours in new[] { 3, 24, 24 }) Skip(hours, seconds: 15);

        Assert.Equal("1.3#1, 2.3#1, 3.3#1", Runs);
        Assert.Equal("1 completed, 2 completed, 3 completed", History);
        Assert.Equal((JobPhase.Waiting, 4), (Status.Phase, Status.Occurrence!.Value.Day));
        Assert.Equal((Starts[^1].Process, 1, 8), Status.History.Select(one => (one.Process, one.Attempts, one.Duration.Seconds)).Last());
    }

    [Fact]
    public void Run_takes_three_log_entries()
    {
        Work = (_, _, _) => Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("report", "*/10 * * * * *"));
        Fleet.Advance(15);
        var before = Cluster[Fleet.Leader].Status.CommitIndex.Value;

        Fleet.Advance(100);

        Assert.InRange(Cluster[Fleet.Leader].Status.CommitIndex.Value - before, 30UL, 31UL);       // the clock may need one more
    }

    [Fact]
    public void Observer_gets_the_history_and_then_each_new_record_once()
    {
        List<int> days = [];
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Add("observer", raft => raft.AddWorkers());
        Cluster.Invoke(Clients["observer"], services =>
            services.GetRequiredService<RaftWorkers>().ObserveJobHistory("report").Subscribe(record => days.Add(record.Occurrence.Day)));
        Skip(hours: 24, seconds: 15);
        Fleet.InterruptCluster(seconds: 15);
        Skip(hours: 24, seconds: 15);

        Assert.Equal([1, 2, 3], days);
    }

    [Fact]
    public void Each_attempt_has_a_trace_and_a_measurement()
    {
        List<string> spans = [], measurements = [];
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RxRaft",
            Sample = (ref options) => options.Name == "job traced" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span => spans.AddRange(span.OperationName == "job traced" ? [$"{span.Status}"] : []),
        };
        ActivitySource.AddActivityListener(traces);
        Work = (_, _, _) => Starts.Count == 1 ? throw new FormatException() : Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("traced", "0 3 * * *"));
        var meters = Cluster.Invoke(Clients["a"], services => services.GetRequiredService<IMeterFactory>());
        using var metrics = new MeterListener();
        metrics.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "rxraft.jobs.attempt.duration")
                listener.EnableMeasurementEvents(instrument);
        };
        metrics.SetMeasurementEventCallback<double>((_, _, tags, _) =>
            measurements.Add(string.Join(' ', tags.ToArray().Select(tag => tag.Value))));
        metrics.Start();

        Skip(hours: 3, seconds: 20);

        Assert.Equal(["Error", "Unset"], spans);
        Assert.Equal(["traced failed FormatException", "traced completed"], measurements);
    }

    [Fact]
    public void Log_shows_the_next_runs_at_the_start()
    {
        List<string> lines = [];
        Cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(line => lines.Add(line.Message));

        AddReplicas("a");

        Assert.Matches(@"in UTC. It is next due at: \w{3} \S+-01 03:00:00 \+00:00, .*-02 .*-03 ", string.Join('\n', lines));
    }

    [Fact]
    public void Job_with_a_missing_dependency_fails_at_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(options => (options.Cluster, options.Addresses) = ("a", ["127.0.0.1:1"]))
            .AddJob<Report>("a", "@daily");
        using var host = builder.Build();

        Assert.Contains("Report needs a RxRaft.Coordination.JobScenario", Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    [Fact]
    public void New_replica_does_not_interrupt_a_run()
    {
        Add("busy", raft => raft.AddJob<Report>("report", "0 3 * * *").AddJob<Report>("other", "0 0 1 6 *"));
        Skip(hours: 3, seconds: 3);
        AddReplicas("idle");
        Fleet.Advance(15);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void Mistakes_fail_at_the_registration()
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { }).AddJob<Report>("report", "@daily").AddWorkers();

        Assert.Throws<ArgumentException>("name", () => raft.AddJob<Report>("report", "@hourly"));
        Assert.Throws<ArgumentException>("name", () => raft.AddJob<Report>("a/b", "@hourly"));
        Assert.Throws<ArgumentException>("cron", () => raft.AddJob<Report>("0 3 * * *", "swapped"));
        Assert.Throws<ArgumentException>("configure", () => raft.AddJob<Report>("b", "@daily", configure: job => job.MaxAttempts = 0));
    }

    [Theory]
    [InlineData(typeof(WorkContext))]
    [InlineData(typeof(JobContext))]
    public void Injected_context_is_the_argument_of_the_job(Type context)
    {
        object? injected = null;
        Add("a", raft => raft.AddJob<Report>("report", "0 3 * * *").Services.AddScoped(own =>
        {
            injected = own.GetRequiredService(context);
            return new Report(this, "a", own.GetRequiredService<TimeProvider>());
        }));

        Skip(hours: 3, seconds: 10);

        Assert.Same(Assert.Single(Starts).Run, injected);
    }

    [Fact]
    public void Options_of_the_workers_may_follow_a_job()
    {
        var lifetime = TimeSpan.FromSeconds(42);

        Add("a", raft => raft.AddJob<Report>("report", "@daily").AddWorkers(new() { Lifetime = lifetime }).AddWorkers());

        Assert.Equal(lifetime, Cluster.Invoke(Clients["a"], own => own.GetRequiredService<RaftWorkers>().Services.Leases.Lifetime));
    }

    [Fact]
    public void Client_cannot_act_on_the_lease_or_the_job_of_another()
    {
        AddReplicas("a");
        Add("stranger", raft => raft.AddWorkers());
        var table = Cluster[Fleet.Leader].Machines.Get<WorkerTable>().LatestState.State;
        var (id, member) = table.Groups["job:report"].Members.Single();
        var (key, lease) = (new MemberKey("job:report", id), table.GetLease(member));
        var owner = new JobOwner(key, lease.Holder, table.Groups[key.Group].Records[0].Assignment!.Token);
        var renew = new LeaseCommand.Renew(lease, KnownToken: 0, Released: default, SeenToken: 0);
        ICommand<WorkerTable>[] commands =
        [
            new WorkerCommand.Report(lease, Sequence: 99, Node: 0, default, default), new WorkerCommand.Drain(0),
            new WorkerCommand.ForLeases(new LeaseCommand.Open(lease with { Number = 9 }, TimeSpan.FromSeconds(1), "", 0)),
            new WorkerCommand.ForLeases(new LeaseCommand.Close(lease)),
            new WorkerCommand.ForLeases(new LeaseCommand.Release(lease, default)),
            new WorkerCommand.ForLeases(new LeaseCommand.Revoke(lease)), new WorkerCommand.ForLeases(renew),
            new WorkerCommand.AdvanceJob(owner, table.Jobs[key.Group].Definition, default, Calendar: null),
            new WorkerCommand.EndAttempt(key.Group, lease.Holder, new(Token: 0, AttemptOutcome.Completed, default)),
            new WorkerCommand.ControlJob(key.Group, new JobAction.Pause(), "ada"), new WorkerCommand.RemoveJob(key.Group),
        ];

        foreach (var command in commands)
            Assert.Equal(RejectionCause.NotAllowed, Assert.Throws<RaftRequestException>(() => Propose(command)).Cause);
        var renewal = Call(client =>
            RemoteStateChannel<WorkerTable>.Find(client)!.TryRenewAsync(RenewalFormat.WriteRequest(renew), default));
        Assert.Contains("its own leases", $"{renewal}");

        object? Propose(ICommand<WorkerTable> command) => Call(client => client.ProposeAsync(command));

        T Call<T>(Func<IRaftClient<WorkerTable>, Task<T>> request) => Cluster.Await(
            Cluster.Invoke(Clients["stranger"], services => request(services.GetRequiredService<IRaftClient<WorkerTable>>())));
    }
}

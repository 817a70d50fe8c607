using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>A cluster, and replicas with a job for 3 o'clock. The simulation begins at midnight on the first of a month.</summary>
public abstract class JobScenario : IDisposable
{
    private protected WorkerFleet Fleet { get; } = new();

    protected List<(string Process, JobContext Run)> Starts { get; } = [];

    protected Dictionary<string, SimulatedClient> Clients { get; } = [];

    protected Action<JobOptions>? Configure { get; set; }

    /// <summary>What an attempt does. Gets the name of its process.</summary>
    protected Func<string, TimeProvider, CancellationToken, Task> Work { get; set; } =
        (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(8), time, stop);

    protected SimulatedCluster Cluster => Fleet.Cluster;

    /// <summary>The day, the hour and the attempt of each start.</summary>
    protected string Runs =>
        string.Join(", ", Starts.Select(one => $"{one.Run.Occurrence.Day}.{one.Run.Occurrence.Hour}#{one.Run.Attempt}"));

    protected DateTimeOffset Now => Cluster.WallClock;

    protected SimulatedClient Owner => Clients[Starts[^1].Process];

    protected string Alarm =>
        Cluster[Fleet.Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.JobOverdue)?.Message ?? "";

    protected string FailureAlarm =>
        Cluster[Fleet.Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.JobFailing)?.Message ?? "";

    protected JobStatus Status => Fleet.Operate(operations => operations.GetJobsAsync()).Single(job => job.Name == "report");

    /// <summary>The day and the outcome of each record.</summary>
    protected string History => string.Join(", ", Status.History.Select(record => $"{record.Occurrence.Day} {record.Describe()}"));

    public void Dispose()
    {
        Fleet.Dispose();
        GC.SuppressFinalize(this);
    }

    protected void AddReplicas(params string[] names)
    {
        foreach (var name in names) Add(name, raft => raft.AddJob<Report>("report", "0 3 * * *", configure: Configure));
    }

    protected void Add(string name, Action<RaftBuilder> register)
    {
        Clients[name] = Cluster.AddClient(name, services =>
            register(services.AddScoped(own => new Report(this, name, own.GetRequiredService<TimeProvider>())).AddRaftClient(_ => { })));
        Fleet.Advance(1);
    }

    protected void SkipTo(DateTimeOffset date)
    {
        Cluster.RunFor(Durations.Max(date - Now, TimeSpan.Zero));
        Fleet.Advance(7);
    }

    /// <summary>Runs until some hours and seconds after the beginning of the current hour.</summary>
    protected void Skip(int hours, int seconds)
    {
        Cluster.RunFor(Durations.Max(TimeSpan.FromHours(Now.Hour + hours) - Now.TimeOfDay, TimeSpan.Zero));
        Fleet.Advance(seconds);
    }

    protected sealed class Report(JobScenario test, string process, TimeProvider time) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken)
        {
            test.Starts.Add((process, context));
            return test.Work(process, time, cancellationToken);
        }
    }
}

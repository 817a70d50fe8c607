using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Each replica has the same empty jobs, which are all due at once.</summary>
internal sealed class JobDeployment(int jobs, int replicas) : Deployment(replicas)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<DateTimeOffset, ConcurrentQueue<double>> delays = [];

    public static DateTimeOffset NextOccurrence => new((DateTimeOffset.UtcNow.Ticks / Period.Ticks + 1) * Period.Ticks, TimeSpan.Zero);

    /// <summary>Returns how late each job has begun that has run for an occurrence, in ms.</summary>
    public double[] GetDelays(DateTimeOffset occurrence) => delays.TryGetValue(occurrence, out var runs) ? [.. runs] : [];

    public override Task WaitForAllWorkAsync()
    {
        var first = NextOccurrence;
        return WaitAsync(() => delays.Any(runs => runs.Key >= first && runs.Value.Count == jobs));
    }

    public override async Task WaitForPeakAsync() => await Observable.Timer(NextOccurrence + TimeSpan.FromMilliseconds(50));

    protected override void Register(RaftBuilder raft)
    {
        raft.Services.AddScoped(_ => new Job(this));
        for (var job = 0; job < jobs; job++) raft.AddJob<Job>($"job-{job}", $"*/{Period.Seconds} * * * * *");
    }

    protected override Task BeginWorkAsync(int index) => WaitAsync(() => GetReplica(index).Joins >= jobs);

    private void Record(JobContext run)
    {
        // A run does not know the name of its job. Only first attempts count, so that a repetition cannot hide a job that is missing.
        if (run.Attempt == 1) delays.GetOrAdd(run.Occurrence, _ => []).Enqueue((DateTimeOffset.UtcNow - run.Occurrence).TotalMilliseconds);
    }

    private sealed class Job(JobDeployment deployment) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken)
        {
            deployment.Record(run);
            return Task.CompletedTask;
        }
    }
}

using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Keeps a process in a group with one partition, whose owner runs a job.</summary>
internal sealed class JobHost<T>(IServiceProvider services, string group, JobSchedule schedule, JobOptions options) : IJobHost
    where T : IScheduledJob
{
    private readonly RaftWorkers workers = services.GetRequiredService<RaftWorkers>();
    private readonly IServiceScopeFactory scopes = services.GetRequiredService<IServiceScopeFactory>();

    /// <remarks>It joins after all hosted services have started, because one of them may migrate the database, or fail.</remarks>
    public void Start()
    {
        workers.Services.HealthChecks.Require(options.HealthCheck);
        workers.Services.Work.Expect(group);
        var process = services.GetRequiredService<IProcessEnvironment>();
        var runner = new JobRunner(group, schedule, JobDefinition.Create(schedule, options), RunAttemptAsync, workers.Services, process);
        runner.Open();
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => Join(runner));
    }

    private void Join(JobRunner runner)
    {
        var timeout = services.GetShutdownTimeout();
        var gracePeriod = timeout == Timeout.InfiniteTimeSpan ? options.GracePeriod : Durations.Min(options.GracePeriod, timeout / 3 * 2);
        var member = workers.Join(group, partitions: 1, configure: own => own.HealthCheck = options.HealthCheck);
        member.FinishWork = shutdownTimeout => runner.CloseAsync(gracePeriod, shutdownTimeout);
        member.Add(new(RunAsync, OnEnded: _ => { }, ReportsProgress: true));

        Task RunAsync(WorkContext context, CancellationToken stop) =>
            workers.Services.Work.RunAsync(work: null, () => runner.RunAsync(member.Self.Id, context, stop));
    }

    private Task RunAttemptAsync(JobContext run, CancellationToken stop) =>
        workers.Services.RunAsync(new(group), options, run, () => scopes.RunAsync<T>(job => job.ExecuteAsync(run, stop), run));
}

using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Keeps a process in a group with one partition, whose owner runs a singleton service or a job.</summary>
internal sealed class SingletonHost(IServiceProvider services, string group, PartitionWork work) : IHostedService
{
    public const string ServicePrefix = "service:";

    public static SingletonHost ForService<T>(IServiceProvider services, string group) where T : ISingletonService
    {
        return new(services, group, new((owned, _, stop) => RunAsync(owned.FencingToken, stop), OnEnded: _ => { }));

        Task RunAsync(long token, CancellationToken stop) => RunInScopeAsync<T>(services, service => service.ExecuteAsync(token, stop));
    }

    public static SingletonHost ForJob<T>(IServiceProvider services, string group, JobSchedule schedule) where T : IScheduledJob
    {
        var runner = new JobRunner(
            group, schedule, (run, stop) => RunInScopeAsync<T>(services, job => job.ExecuteAsync(run, stop)),
            services.GetRequiredService<RaftWorkers>().Services, services.GetRequiredService<RaftProcess>().Time);
        var work = new PartitionWork((owned, _, stop) => runner.RunAsync(owned, stop), OnEnded: _ => { });
        return new(services, group, work with { HasMadeProgress = () => runner.HasMadeProgress });
    }

    /// <remarks>It joins after all hosted services have started, because one of them may migrate the database, or fail.</remarks>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var workers = services.GetRequiredService<RaftWorkers>();
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted
            .Register(() => workers.Join(group, partitions: 1).Runner.Add(work));
        return Task.CompletedTask;
    }

    /// <remarks>The workers leave all their groups by themselves.</remarks>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task RunInScopeAsync<T>(IServiceProvider services, Func<T, Task> run) where T : notnull
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false)) await run(scope.ServiceProvider.GetRequiredService<T>()).ConfigureAwait(false);
    }
}

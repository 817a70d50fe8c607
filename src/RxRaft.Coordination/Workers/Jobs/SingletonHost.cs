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
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        var workers = services.GetRequiredService<RaftWorkers>().Services;
        return new(services, group, new((owned, _, stop) => RunAsync(owned.FencingToken, stop), OnEnded: _ => { }));

        Task RunAsync(long token, CancellationToken stop) =>
            workers.RunAsync(new(group), () => scopes.RunAsync<T>(service => service.ExecuteAsync(token, stop)));
    }

    public static SingletonHost ForJob<T>(IServiceProvider services, string group, JobSchedule schedule) where T : IScheduledJob
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        var workers = services.GetRequiredService<RaftWorkers>().Services;
        var runner = new JobRunner(
            group, schedule, (run, stop) => workers.RunAsync(new(group), () => scopes.RunAsync<T>(job => job.ExecuteAsync(run, stop))),
            workers, services.GetRequiredService<RaftProcess>().Time);
        var work = new PartitionWork(
            (owned, _, stop) => workers.Work.RunAsync(work: null, () => runner.RunAsync(owned, stop)), OnEnded: _ => { });
        return new(services, group, work with { HasMadeProgress = () => runner.HasMadeProgress });
    }

    /// <remarks>It joins after all hosted services have started, because one of them may migrate the database, or fail.</remarks>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var workers = services.GetRequiredService<RaftWorkers>();
        workers.Services.Work.Expect(group);
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted
            .Register(() => workers.Join(group, partitions: 1).Runner.Add(work));
        return Task.CompletedTask;
    }

    /// <remarks>The workers leave all their groups by themselves.</remarks>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

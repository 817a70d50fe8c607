using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Keeps a process in a group with one partition, whose owner runs a singleton service or a job.</summary>
internal sealed class SingletonHost(IServiceProvider services, string group, WorkOptions options, PartitionWork work) : IHostedService
{
    public const string ServicePrefix = "service:";

    private WorkerGroup? member;

    private Action OnStarted { get; init; } = () => { };

    /// <summary>Whether the services that were added earlier stop only after this one, as they did when the host ran it.</summary>
    private bool KeepsStopOrder { get; init; }

    /// <inheritdoc cref="WorkerGroup.FinishWork"/>
    private Func<CancellationToken, Task> FinishWork { get; init; } = _ => Task.CompletedTask;

    public static SingletonHost ForService<T>(IServiceProvider services, string group, WorkOptions options) where T : class
    {
        var (scopes, workers) = (services.GetRequiredService<IServiceScopeFactory>(), GetWorkers(services, options));
        var time = services.GetRequiredService<IProcessEnvironment>().Time;
        var stopTimeout = GetShutdownTimeout(services);
        return new(services, group, options, new(RunAsync, OnEnded: _ => { }, ReportsProgress: options.ProgressTimeout is not null))
        {
            OnStarted = RequireNotHosted,
            KeepsStopOrder = typeof(T).IsAssignableTo(typeof(IHostedService)),
        };

        Task RunAsync(OwnedPartition _, Func<bool> isHeld, WorkContext context, CancellationToken stop) => workers.RunContinuousAsync(
            new(group), options, context, () => scopes.RunAsync<T>(service => ExecuteAsync(service, isHeld, context, stop), context), stop);

        Task ExecuteAsync(T service, Func<bool> isHeld, WorkContext context, CancellationToken stop) => service is IHostedService hosted
            ? new HostedServiceRun(hosted, context, isHeld, stopTimeout, time).RunAsync(stop)
            : ((ISingletonService)service).ExecuteAsync(context.FencingToken, stop);

        // A factory of hosted services need not declare what it creates, so the registrations do not show all.
        void RequireNotHosted()
        {
            if (services.GetServices<IHostedService>().Any(hosted => hosted.GetType() == typeof(T))) throw CreateHostedFailure(typeof(T));
        }
    }

    public static InvalidOperationException CreateHostedFailure(Type service) => new(
        $"{service.Name} is a singleton service and also a hosted service, so it would run in every process: "
        + $"remove AddHostedService<{service.Name}>, and keep AddSingletonService");

    public static SingletonHost ForJob<T>(IServiceProvider services, string group, JobSchedule schedule, JobOptions options)
        where T : IScheduledJob
    {
        var (scopes, workers) = (services.GetRequiredService<IServiceScopeFactory>(), GetWorkers(services, options));
        var process = services.GetRequiredService<IProcessEnvironment>();
        var runner = new JobRunner(group, schedule, JobDefinition.Create(schedule, options), RunAttemptAsync, workers, process);
        var gracePeriod = Durations.Min(options.GracePeriod, GetMaxGracePeriod(services));
        return new(services, group, options, new(RunAsync, OnEnded: _ => { }, ReportsProgress: true))
        {
            OnStarted = runner.Open,
            FinishWork = shutdownTimeout => runner.CloseAsync(gracePeriod, shutdownTimeout),
        };

        Task RunAsync(OwnedPartition owned, Func<bool> isHeld, WorkContext context, CancellationToken stop) =>
            workers.Work.RunAsync(work: null, () => runner.RunAsync(owned, context, stop));

        Task RunAttemptAsync(JobRun run, WorkContext context, CancellationToken stop) =>
            workers.RunAsync(new(group), options, context, () => scopes.RunAsync<T>(job => job.ExecuteAsync(run, stop), context));
    }

    /// <remarks>It joins after all hosted services have started, because one of them may migrate the database, or fail.</remarks>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var workers = services.GetRequiredService<RaftWorkers>();
        workers.Services.Work.Expect(group);
        OnStarted();
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() =>
        {
            member = workers.Join(group, partitions: 1, configure: own => own.HealthCheck = options.HealthCheck);
            member.FinishWork = FinishWork;
            member.Add(work);
        });
        return Task.CompletedTask;
    }

    /// <remarks>The workers leave all their groups by themselves.</remarks>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (KeepsStopOrder && member is not null)
            await member.LeaveForShutdownAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static TimeSpan GetShutdownTimeout(IServiceProvider services)
    {
        var host = services.GetRequiredService<IOptions<HostOptions>>().Value;
        return services.GetRequiredService<IProcessEnvironment>().ShutdownTimeout ?? host.ShutdownTimeout;
    }

    private static TimeSpan GetMaxGracePeriod(IServiceProvider services)
    {
        var timeout = GetShutdownTimeout(services);
        return timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout / 3 * 2;
    }

    private static WorkerServices GetWorkers(IServiceProvider services, WorkOptions options)
    {
        var workers = services.GetRequiredService<RaftWorkers>().Services;
        workers.HealthChecks.Require(options.HealthCheck);
        return workers;
    }
}

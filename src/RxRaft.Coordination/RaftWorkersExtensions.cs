using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft;
using RxRaft.Coordination;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds groups of workers to a cluster.</summary>
public static class RaftWorkersExtensions
{
    /// <summary>Adds the state machine <c>workers</c>. Services can inject <see cref="RaftWorkers"/>. Every node must call this.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="options">The lease options of this process. Null uses the options of another call, or else the defaults.</param>
    /// <exception cref="InvalidOperationException">Another call has passed other options.</exception>
    /// <remarks>The members of the process leave their groups as soon as the host begins to stop.</remarks>
    public static RaftBuilder AddWorkers(this RaftBuilder builder, LeaseOptions? options = null)
    {
        if (WorkerRegistration.Find(builder.AddLeaseStateMachine(WorkerStateMachine.Instance, options, ConfigureNode).Services) is not null)
            return builder;

        builder.Services
            .AddSingleton(new WorkerRegistration(builder))
            .AddSingleton(CreateWorkers)
            .AddSingleton(provider => new StoppingWork(provider.GetRequiredService<RaftWorkers>().GetLongestStoppingTime))
            .AddHostedService<Shutdown>();
        if (builder.IsNode) builder.Services.AddHostedService<Monitoring>();
        builder.Services.AddHealthChecks().AddCheck<HealthCheck>("raft-workers", tags: ["ready"]);
        return builder;
    }

    private static void ConfigureNode(StateMachineBuilder<WorkerTable> workers) => workers
        .AddClocklessAlarm(WorkerAlarms.PartitionsUnserved, WorkerMonitor.DescribeUnserved)
        .AddClocklessAlarm(WorkerAlarms.JobOverdue, tables => tables.Select(JobMonitor.DescribeOverdue))
        .AddClocklessAlarm(WorkerAlarms.JobFailing, tables => tables.Select(JobMonitor.DescribeFailing))
        .AddDrain(node => new WorkerCommand.Drain(node.Value), (table, node) => table.IsDrained(node));

    private static RaftWorkers CreateWorkers(IServiceProvider provider)
    {
        var process = provider.GetRequiredService<RaftProcess>();
        var client = provider.GetRequiredService<IRaftClient<WorkerTable>>();
        var services = new WorkerServices(
            new WorkerConnection(client, process.WorkScheduler),
            provider.GetRequiredKeyedService<LeaseKeeper>(WorkerStateMachine.Instance.Name), process.WorkScheduler,
            provider.GetRequiredService<IProcessEnvironment>().Network.Workers,
            provider.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory))
        {
            Work = process.Work,
            MonitorScheduler = process.MonitorScheduler,
            HealthChecks = new(provider, process),
            Jobs = new(provider.GetService<IMeterFactory>()),
            Host = provider.GetService<RaftHost>(),
        };
        var workers = new RaftWorkers(services, process);
        provider.GetService<IMeterFactory>()?.Create(RaftMetrics.MeterName).CreateObservableCounter(
            "rxraft.workers.failures", workers.MeasureFailures, "{execution}",
            "Failed executions of work on partitions in this process, by rxraft.workers.group");
        return workers;
    }

    private sealed class Monitoring(RaftHost host, IMeterFactory meters) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            var node = host.Node.Machines.Get<WorkerTable>();
            meters.Create(RaftMetrics.MeterName).CreateObservableUpDownCounter(
                "rxraft.workers.partitions", () => WorkerMonitor.Measure(node), "{partition}",
                "On the leader: partitions by rxraft.workers.group and rxraft.workers.state: working, stopping, failing, stuck or unowned");
            meters.Create(RaftMetrics.MeterName).CreateObservableCounter(
                "rxraft.jobs.occurrences", new OccurrenceCounter(node).Measure, "{occurrence}",
                "Occurrences that have ended while this node has led, by rxraft.jobs.name and rxraft.jobs.outcome: "
                + "completed, given_up or skipped");
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class HealthCheck(RaftWorkers workers) : IHealthCheck
    {
        private const int MaxProblems = 10;

        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(workers.FindProblems() is [_, ..] problems
                ? HealthCheckResult.Degraded(string.Join(". ", problems.Take(MaxProblems))
                    + (problems.Length > MaxProblems ? $". {problems.Length - MaxProblems} more groups have problems" : ""))
                : HealthCheckResult.Healthy());
    }

    /// <summary>Begins the handover early, because other services may use up the time for the shutdown.</summary>
    private sealed class Shutdown(RaftWorkers workers) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        /// <remarks>Running jobs finish in this phase, because they may need any hosted service, and those stop in the next one.</remarks>
        public Task StoppingAsync(CancellationToken cancellationToken)
        {
            var jobs = workers.FinishWorkAsync(cancellationToken);
            _ = workers.LeaveAllAsync();
            if (jobs.IsCompleted || workers.Services.Host is not { } node) return jobs;

            // The host would call the node only after the jobs, with too little time left for the transfer of leadership.
            return Task.WhenAll(jobs, node.StoppingAsync(cancellationToken));
        }

        public async Task StopAsync(CancellationToken cancellationToken) =>
            await workers.LeaveAllAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

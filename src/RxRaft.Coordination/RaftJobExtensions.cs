using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RxRaft;
using RxRaft.Coordination;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds scheduled jobs to a node or a client.</summary>
public static class RaftJobExtensions
{
    /// <summary>Adds a job that runs on a schedule, in one of the live processes that have added it.</summary>
    /// <typeparam name="T">The job, resolved again for each attempt. Registered as scoped unless it is already registered.</typeparam>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="name">Identifies the job in the cluster. 1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="cron">
    /// Minute, hour, day, month and weekday, in the syntax of Cronos. With six fields, the first is seconds. An expression is refused if
    /// Unix cron, Quartz and Cronos read it differently, for example if it has both a day and a weekday.
    /// </param>
    /// <param name="timeZone">
    /// By default UTC. If daylight saving time skips the scheduled time, the job is due when the clocks jump. If the scheduled time occurs
    /// twice, the job is due only the first time, unless the second, minute or hour is <c>*</c>, a range or a step.
    /// </param>
    /// <param name="configure">Sets retries, deadlines, a progress timeout or a health check. Called at once.</param>
    /// <exception cref="ArgumentException">An argument is invalid, or the name was already used in this process.</exception>
    /// <remarks>
    /// Attempts do not overlap, unless a process is paused beyond its lease or ignores cancellation. So let your store check the fencing
    /// token. If occurrences were missed in an outage or during a long attempt, only the latest one is executed. The schedule and the
    /// options of the job's current owner apply, so they can alternate while two releases run side by side. This method calls
    /// <c>AddWorkers</c>, which every node must call too.
    /// </remarks>
    public static RaftBuilder AddJob<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, string name, string cron, TimeZoneInfo? timeZone = null, Action<JobOptions>? configure = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(cron);
        var (schedule, options) = (JobSchedule.Parse(name, cron, timeZone ?? TimeZoneInfo.Utc), WorkOptions.Create(configure));
        var problem = options.GracePeriod is { Ticks: < 0 } or { TotalDays: > 1 }
            ? $"set {nameof(options.GracePeriod)} between 0 and 1 day"
            : JobDefinition.Create(schedule, options).FindProblem();
        if (problem is not null) throw new ArgumentException($"The job '{name}' is invalid: {problem}", nameof(configure));

        WorkerRegistration.RequireName(name);
        var (services, group) = (builder.AddWorkers().Services, JobState.GroupPrefix + name);
        if (!WorkerRegistration.Find(services)!.Groups.Add(group))
            throw new ArgumentException($"'{name}' was added twice: give each its own name", nameof(name));

        services.TryAddScoped<T>();
        services.TryAddScoped(provider => provider.GetRequiredService<WorkContext>() as JobContext
            ?? throw new InvalidOperationException($"Only a job has a {nameof(JobContext)}: inject {nameof(WorkContext)}"));
        services.AddHostedService<JobStarter>().AddSingleton<IJobHost>(provider =>
        {
            services.RequireDependencies(typeof(T), provider);
            return new JobHost<T>(provider, group, schedule, options);
        });
        return builder;
    }
}

using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace RxRaft.Hosting;

/// <summary>Adds parts to the cluster of an application. Returned by <c>AddRaftClient</c>, and as a subclass by <c>AddRaft</c>.</summary>
public class RaftClusterBuilder
{
    private readonly System.Collections.Generic.HashSet<string> groups = [];

    internal RaftClusterBuilder(IServiceCollection services) => Services = services;

    /// <summary>The services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Returns the connections of the remote client. Null at a node.</summary>
    internal Func<IServiceProvider, RequestSender>? GetSender { get; init; }

    internal bool HasWorkers { get; set; }

    /// <summary>One function for each part of the remote client. The client names these parts when it connects.</summary>
    internal List<Func<IServiceProvider, RaftPart>> ClientParts { get; } = [];

    /// <summary>Adds a service that runs in one of the live processes that have added it, whether they are nodes or clients.</summary>
    /// <typeparam name="T">Resolved anew for each run. Registered as scoped unless the application has registered it before.</typeparam>
    /// <param name="name">Identifies the service in the cluster. 1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <exception cref="ArgumentException">The name is invalid, or was already used in this process.</exception>
    /// <remarks>It calls <c>AddWorkers</c>, which every node needs too.</remarks>
    public virtual RaftClusterBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(string name)
        where T : class, ISingletonService => AddGroup<T>(SingletonHost.ServicePrefix, name, SingletonHost.ForService<T>);

    /// <summary>Adds a job that runs on a schedule, in one of the live processes that have added it.</summary>
    /// <typeparam name="T">Resolved anew for each attempt. Registered as scoped unless the application has done that before.</typeparam>
    /// <param name="name">Identifies the job in the cluster. 1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="cron">Minute, hour, day, month and weekday, as Cronos reads them. With six fields, the first is seconds.</param>
    /// <param name="timeZone">
    /// By default UTC. A time that the clocks skip is due when they jump. A time that they repeat is due once, unless the second, minute or
    /// hour is <c>*</c>, a range or a step.
    /// </param>
    /// <param name="maxDuration">
    /// If an occurrence is not completed this long after its first attempt began, <see cref="AlarmKind.JobOverdue"/> is raised. The run
    /// continues. By default the time to the next occurrence, but at least a minute and at most an hour.
    /// </param>
    /// <exception cref="ArgumentException">An argument is invalid, or the name was already used in this process.</exception>
    /// <remarks>
    /// Runs do not overlap, unless a process is paused beyond its lease or ignores its token: so let your store check the fencing token.
    /// Of the occurrences that were missed in an outage or during a long run, only the latest is run. This calls <c>AddWorkers</c>, which
    /// every node needs too.
    /// </remarks>
    public virtual RaftClusterBuilder AddJob<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        string name, string cron, TimeZoneInfo? timeZone = null, TimeSpan? maxDuration = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(cron);
        var schedule = new JobSchedule(name, cron, timeZone ?? TimeZoneInfo.Utc, maxDuration);
        return AddGroup<T>(JobState.GroupPrefix, name, (services, group) => SingletonHost.ForJob<T>(services, group, schedule));
    }

    private RaftClusterBuilder AddGroup<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        string prefix, string name, Func<IServiceProvider, string, SingletonHost> create)
        where T : class
    {
        if (name is not { Length: > 0 and <= 64 } || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
            throw new ArgumentException($"The name is '{name}': use 1 to 64 ASCII letters, digits, '.', '-' and '_'", nameof(name));
        if (!groups.Add(prefix + name)) throw new ArgumentException($"'{name}' was added twice: give each its own name", nameof(name));

        this.AddWorkers();
        Services.TryAddScoped<T>();
        Services.AddSingleton<IHostedService>(services =>
        {
            RequireDependencies(typeof(T), services);
            return create(services, prefix + name);
        });
        return this;
    }

    /// <summary>A missing service must stop a rollout, and not show only at night. No constructor runs: it might need a database.</summary>
    private void RequireDependencies(Type type, IServiceProvider services)
    {
        var implementation = Services.LastOrDefault(one => !one.IsKeyedService && one.ServiceType == type)?.ImplementationType;
        if (implementation?.GetConstructors() is not [var only] || services.GetService<IServiceProviderIsService>() is not { } known)
            return;

        var missing = only.GetParameters().FirstOrDefault(one =>
            !one.IsOptional && !one.IsDefined(typeof(FromKeyedServicesAttribute), inherit: false) && !known.IsService(one.ParameterType));
        if (missing is not null)
            throw new InvalidOperationException($"{type.Name} needs a {missing.ParameterType}: add that to the services");
    }
}

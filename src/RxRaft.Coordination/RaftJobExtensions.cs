using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds scheduled jobs and singleton services to a node or a client.</summary>
public static class RaftJobExtensions
{
    /// <summary>Adds a service that runs in one of the live processes that have added it, whether they are nodes or clients.</summary>
    /// <typeparam name="T">
    /// A <see cref="BackgroundService"/>, any other <see cref="IHostedService"/>, or an <see cref="ISingletonService"/>. Resolved anew for
    /// each run, in its own scope. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="name">Identifies the service in the cluster. 1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="configure">Sets a progress timeout or a health check. Called at once.</param>
    /// <exception cref="ArgumentException">The type or an argument is invalid, or the name was already used in this process.</exception>
    /// <remarks>
    /// This call replaces <c>AddHostedService</c>. The start of the host throws an <see cref="InvalidOperationException"/> if the type is
    /// also registered as a hosted service, or if an <see cref="IHostedService"/> is a singleton of the container. A hosted service
    /// is started when this process becomes the owner, and stopped when the ownership ends or <c>ExecuteAsync</c> throws. The token of its
    /// <c>StopAsync</c> is cancelled after <see cref="HostOptions.ShutdownTimeout"/>. It can inject <see cref="RxRaft.WorkContext"/> for
    /// its fencing token, and to report progress. This calls <c>AddWorkers</c>, which every node needs too.
    /// <para>
    /// Do not pass the service of a scheduler, such as Quartz or Coravel. Its next owner would not know which occurrences have run, and
    /// repeat or miss some. Use <c>AddJob</c> for each of its jobs.
    /// </para>
    /// </remarks>
    public static RaftClusterBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftClusterBuilder builder, string name, Action<WorkOptions>? configure = null)
        where T : class
    {
        var isHosted = typeof(T).IsAssignableTo(typeof(IHostedService));
        if (!isHosted && !typeof(T).IsAssignableTo(typeof(ISingletonService)))
            throw new ArgumentException($"{typeof(T).Name} cannot be a singleton service: derive it from {nameof(BackgroundService)}, or "
                + $"implement {nameof(IHostedService)} or {nameof(ISingletonService)}. For an {nameof(IScheduledJob)}, call AddJob");

        var options = WorkOptions.Create(configure);
        return AddGroup<T>(builder, SingletonHost.ServicePrefix, name, (provider, group) =>
        {
            if (isHosted) RejectOtherRegistrations(typeof(T), builder.Services);
            return SingletonHost.ForService<T>(provider, group, options);
        });
    }

    /// <inheritdoc cref="AddSingletonService{T}(RaftClusterBuilder, string, Action{WorkOptions})"/>
    public static RaftBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, string name, Action<WorkOptions>? configure = null)
        where T : class => (RaftBuilder)AddSingletonService<T>((RaftClusterBuilder)builder, name, configure);

    /// <summary>Adds a job that runs on a schedule, in one of the live processes that have added it.</summary>
    /// <typeparam name="T">Resolved anew for each attempt. Registered as scoped unless the application has done that before.</typeparam>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="name">Identifies the job in the cluster. 1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="cron">
    /// Minute, hour, day, month and weekday, as Cronos reads them. With six fields, the first is seconds. What Unix cron, Quartz and Cronos
    /// read in different ways is refused, such as a day together with a weekday.
    /// </param>
    /// <param name="timeZone">
    /// By default UTC. A time that the clocks skip is due when they jump. A time that they repeat is due once, unless the second, minute or
    /// hour is <c>*</c>, a range or a step.
    /// </param>
    /// <param name="configure">Sets retries, deadlines, a progress timeout or a health check. Called at once.</param>
    /// <exception cref="ArgumentException">An argument is invalid, or the name was already used in this process.</exception>
    /// <remarks>
    /// Runs do not overlap, unless a process is paused beyond its lease or ignores its token: so let your store check the fencing token.
    /// Of the occurrences that were missed in an outage or during a long run, only the latest is run. This calls <c>AddWorkers</c>, which
    /// every node needs too.
    /// </remarks>
    public static RaftClusterBuilder AddJob<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftClusterBuilder builder, string name, string cron, TimeZoneInfo? timeZone = null, Action<JobOptions>? configure = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(cron);
        var (schedule, options) = (JobSchedule.Parse(name, cron, timeZone ?? TimeZoneInfo.Utc), WorkOptions.Create(configure));
        var problem = options.GracePeriod is { Ticks: < 0 } or { TotalDays: > 1 }
            ? $"set {nameof(options.GracePeriod)} between 0 and 1 day"
            : JobDefinition.Create(schedule, options).FindProblem();
        if (problem is not null) throw new ArgumentException($"The job '{name}' is invalid: {problem}", nameof(configure));

        return AddGroup<T>(
            builder, JobState.GroupPrefix, name, (services, group) => SingletonHost.ForJob<T>(services, group, schedule, options));
    }

    /// <inheritdoc cref="AddJob{T}(RaftClusterBuilder, string, string, TimeZoneInfo, Action{JobOptions})"/>
    public static RaftBuilder AddJob<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, string name, string cron, TimeZoneInfo? timeZone = null, Action<JobOptions>? configure = null)
        where T : class, IScheduledJob => (RaftBuilder)AddJob<T>((RaftClusterBuilder)builder, name, cron, timeZone, configure);

    private static RaftClusterBuilder AddGroup<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        RaftClusterBuilder builder, string prefix, string name, Func<IServiceProvider, string, SingletonHost> create)
        where T : class
    {
        // Dots alone could not be part of a URL, so no operator could reach that job.
        if (name is not { Length: <= 64 } || name.Trim('.') is ""
            || !name.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '-' or '_'))
            throw new ArgumentException($"The name is '{name}': use 1 to 64 ASCII letters, digits, '.', '-' and '_'", nameof(name));

        var services = builder.AddWorkers().Services;
        if (!WorkerRegistration.Find(services)!.Groups.Add(prefix + name))
            throw new ArgumentException($"'{name}' was added twice: give each its own name", nameof(name));

        services.AddWorkContext().TryAddScoped<T>();
        services.AddSingleton<IHostedService>(provider =>
        {
            RequireDependencies(typeof(T), services, provider);
            return create(provider, prefix + name);
        });
        return builder;
    }

    /// <summary>Refuses a type that is also hosted, or a singleton of the container. Runs before any service has started.</summary>
    private static void RejectOtherRegistrations(Type type, IServiceCollection services)
    {
        if (services.Any(one => one.ServiceType == typeof(IHostedService) && FindImplementation(one) == type))
            throw SingletonHost.CreateHostedFailure(type);
        if (services.LastOrDefault(one => !one.IsKeyedService && one.ServiceType == type) is { Lifetime: ServiceLifetime.Singleton })
            throw new InvalidOperationException($"{type.Name} is a singleton of the container, but each ownership needs a new instance: "
                + $"remove AddSingleton<{type.Name}>. If other services use {type.Name}, move what they need into a class of its own");

        // A decorator of hosted services, such as that of Scrutor 7, gives the original registration a key.
        static Type? FindImplementation(ServiceDescriptor service) => service.IsKeyedService
            ? service.KeyedImplementationType
            : service.ImplementationType ?? service.ImplementationFactory?.Method.ReturnType;
    }

    /// <summary>A missing service must stop a rollout, and not show only at night. No constructor runs: it might need a database.</summary>
    private static void RequireDependencies(Type type, IServiceCollection services, IServiceProvider provider)
    {
        var implementation = services.LastOrDefault(one => !one.IsKeyedService && one.ServiceType == type)?.ImplementationType;
        if (implementation?.GetConstructors() is not [var only] || provider.GetService<IServiceProviderIsService>() is not { } known)
            return;

        var missing = only.GetParameters().FirstOrDefault(one =>
            !one.IsOptional && !one.IsDefined(typeof(FromKeyedServicesAttribute), inherit: false) && !known.IsService(one.ParameterType));
        if (missing is not null)
            throw new InvalidOperationException($"{type.Name} needs a {missing.ParameterType}: add that to the services");
    }
}

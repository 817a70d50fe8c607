using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds hosted services that run in one replica at a time.</summary>
public static class RaftSingletonExtensions
{
    /// <summary>Adds a hosted service whose start waits until this replica is the active one. Replaces <c>AddHostedService</c>.</summary>
    /// <typeparam name="T">
    /// A <see cref="BackgroundService"/> or any other hosted service. It can inject <see cref="RxRaft.WorkContext"/> for its fencing token.
    /// Not that of a scheduler such as Quartz, whose next owner would repeat or miss occurrences: use <c>AddJob</c> for each of its jobs.
    /// </typeparam>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="name">
    /// Services with one name run together, in one replica. 1 to 64 ASCII letters, digits, dots, hyphens and underscores. By default
    /// <see cref="IHostEnvironment.ApplicationName"/>.
    /// </param>
    /// <param name="configure">Sets <c>CanRestart</c>, a health check or a progress timeout. Called at once.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the type was already added under it with other options.</exception>
    /// <remarks>
    /// By default the service is constructed with the host, starts at most once, and stops in the host's order. <b>If the active replica
    /// loses its lease, its process exits with the code 1,</b> as a controller of Kubernetes does. So run it under a supervisor.
    /// If a library has added the type as a hosted service before, this call takes that registration over.
    /// <para>
    /// The start of the host throws an <see cref="InvalidOperationException"/> if the type would also run as a plain hosted service, if the
    /// services of one name differ in <c>CanRestart</c>, or if a process with a node has not set that option. This calls
    /// <c>AddWorkers</c>, which every node needs too.
    /// </para>
    /// </remarks>
    public static RaftClusterBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftClusterBuilder builder, string? name = null, Action<SingletonOptions>? configure = null)
        where T : class, IHostedService
    {
        if (name is not null) WorkerRegistration.RequireName(name);
        var added = new SingletonRegistration(typeof(T), name, WorkOptions.Create(configure), own => own.GetRequiredService<T>());
        var services = builder.AddWorkers().Services.AddWorkContext();
        var singletons = WorkerRegistration.Find(services)!.Singletons;
        if (singletons.Find(one => (one.Type, one.Name) == (added.Type, name)) is { } earlier)
            return earlier.Options.IsSameAs(added.Options)
                ? builder
                : throw new ArgumentException($"{typeof(T).Name} was added twice, with different options: add it once", nameof(configure));

        if (singletons is [])
        {
            // First, so that the container disposes of it after all that the hosted services use.
            services.AddSingleton(SingletonGroups.Create);
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<SingletonGroups>()));
        }

        singletons.Add(AddProxy<T>(services, added));
        return builder;
    }

    /// <inheritdoc cref="AddSingletonService{T}(RaftClusterBuilder, string, Action{SingletonOptions})"/>
    public static RaftClusterBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftClusterBuilder builder, Action<SingletonOptions> configure)
        where T : class, IHostedService => builder.AddSingletonService<T>(name: null, configure);

    /// <inheritdoc cref="AddSingletonService{T}(RaftClusterBuilder, string, Action{SingletonOptions})"/>
    public static RaftBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, string? name = null, Action<SingletonOptions>? configure = null)
        where T : class, IHostedService => (RaftBuilder)AddSingletonService<T>((RaftClusterBuilder)builder, name, configure);

    /// <inheritdoc cref="AddSingletonService{T}(RaftClusterBuilder, string, Action{SingletonOptions})"/>
    public static RaftBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, Action<SingletonOptions> configure)
        where T : class, IHostedService => builder.AddSingletonService<T>(name: null, configure);

    /// <summary>Gives the service its place among the hosted services: the next one, or that of an earlier registration.</summary>
    private static SingletonRegistration AddProxy<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        IServiceCollection services, SingletonRegistration added)
        where T : class, IHostedService
    {
        var proxy = ServiceDescriptor.Singleton<IHostedService, SingletonProxy<T>>();
        var hosted = added.CanRestart ? null : services.FirstOrDefault(one => !one.IsKeyedService && one.IsHosted(typeof(T)));
        if (hosted is null) services.Add(proxy);
        else services[services.IndexOf(hosted)] = proxy;

        if (hosted?.ImplementationInstance is T instance) return added with { Resolve = _ => instance };
        if (hosted?.ImplementationFactory is { } create)
        {
            services.AddKeyedSingleton(serviceKey: hosted, (provider, _) => (T)create(provider));
            return added with { Resolve = provider => provider.GetRequiredKeyedService<T>(hosted) };
        }

        services.TryAddScoped<T>();
        return added;
    }
}

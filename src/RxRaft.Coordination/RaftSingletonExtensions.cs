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
    /// <param name="onLeaseLost">Whether the service restarts, or its process exits. All services with one name need the same.</param>
    /// <param name="name">
    /// Services with one name run together, in one replica. 1 to 64 ASCII letters, digits, dots, hyphens and underscores. By default
    /// <see cref="IHostEnvironment.ApplicationName"/>.
    /// </param>
    /// <param name="configure">Sets a health check or a progress timeout. Called at once.</param>
    /// <exception cref="ArgumentException">
    /// The choice or the name is invalid, or the type was already added under that name with other options.
    /// </exception>
    /// <remarks>
    /// The start of the host throws an <see cref="InvalidOperationException"/> if the type would also run as a plain hosted service, if the
    /// services of one name differ in their choice, or if a process with a node has chosen <see cref="OnLeaseLost.Exit"/>. This calls
    /// <c>AddWorkers</c>, which every node needs too.
    /// </remarks>
    public static RaftClusterBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftClusterBuilder builder, OnLeaseLost onLeaseLost, string? name = null, Action<WorkOptions>? configure = null)
        where T : class, IHostedService
    {
        var services = Prepare(builder, onLeaseLost, name);
        AddProxy(services, services.Count, RegisterType(services, typeof(T), name, onLeaseLost, WorkOptions.Create(configure)));
        return builder;
    }

    /// <inheritdoc cref="AddSingletonService{T}(RaftClusterBuilder, OnLeaseLost, string, Action{WorkOptions})"/>
    public static RaftBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, OnLeaseLost onLeaseLost, string? name = null, Action<WorkOptions>? configure = null)
        where T : class, IHostedService => (RaftBuilder)AddSingletonService<T>((RaftClusterBuilder)builder, onLeaseLost, name, configure);

    /// <summary>Makes singleton services of all hosted services that a function registers, such as those of a message bus.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="onLeaseLost">Usually <see cref="OnLeaseLost.Exit"/>, because few libraries can start twice in one process.</param>
    /// <param name="register">Called at once, with the application's services. All else that it adds stays as it is.</param>
    /// <param name="name">Services with one name run together, in one replica. By default the name of the application.</param>
    /// <param name="configure">Sets a health check or a progress timeout for each of the services. Called at once.</param>
    /// <exception cref="ArgumentException">
    /// The choice or the name is invalid. Or the function adds no hosted service, or one of RxRaft. Or the services should restart, but one
    /// is registered as a factory or an instance, which might return the old service.
    /// </exception>
    /// <remarks>The rules are those of <c>AddSingletonService</c>. Each service keeps its place in the order of the host.</remarks>
    public static TBuilder AddSingletonServices<TBuilder>(
        this TBuilder builder, OnLeaseLost onLeaseLost, Action<IServiceCollection> register, string? name = null,
        Action<WorkOptions>? configure = null)
        where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(register);
        var services = Prepare(builder, onLeaseLost, name);
        var (options, earlier) = (WorkOptions.Create(configure), services.ToArray());
        register(services);
        var added = services.Except(earlier).Where(one => one.ServiceType == typeof(IHostedService) && !one.IsKeyedService).ToArray();
        if (FindProblem(added, onLeaseLost) is { } problem) throw new ArgumentException(problem, nameof(register));

        foreach (var hosted in added)
        {
            var position = services.IndexOf(hosted);
            services.RemoveAt(position);
            AddProxy(services, position, hosted.ImplementationType is { } type
                ? RegisterType(services, type, name, onLeaseLost, options)
                : new(Type: null, name, onLeaseLost, options, RegisterInstance(services, hosted)));
        }

        return builder;
    }

    private static IServiceCollection Prepare(RaftClusterBuilder builder, OnLeaseLost onLeaseLost, string? name)
    {
        if (name is not null) WorkerRegistration.RequireName(name);
        if (!Enum.IsDefined(onLeaseLost))
            throw new ArgumentException($"{onLeaseLost} is no choice: pass OnLeaseLost.Restart or OnLeaseLost.Exit", nameof(onLeaseLost));

        var services = builder.AddWorkers().Services.AddWorkContext();
        if (services.Any(one => one.ServiceType == typeof(SingletonGroups))) return services;

        // First, so that the container disposes of it after the other hosted services.
        services.AddSingleton(SingletonGroups.Create);
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, SingletonGroups>(own => own.GetRequiredService<SingletonGroups>()));
        return services;
    }

    private static string? FindProblem(ServiceDescriptor[] added, OnLeaseLost onLeaseLost) =>
        added is [] ? "The function adds no hosted service: register the library within it, and remove any earlier registration"
        : added.Any(IsOfRxRaft) ? "The function adds a hosted service of RxRaft, which every replica needs: make that call outside of it"
        : onLeaseLost == OnLeaseLost.Restart && added.Any(one => one.ImplementationType is null)
            ? "The function adds a hosted service as a factory or an instance, so a restart might get the old one: pass OnLeaseLost.Exit"
        : null;

    private static bool IsOfRxRaft(ServiceDescriptor hosted) =>
        (hosted.ImplementationType?.Assembly ?? hosted.ImplementationFactory?.Method.DeclaringType?.Assembly) is { } assembly
        && (assembly == typeof(RaftBuilder).Assembly || assembly == typeof(RaftWorkers).Assembly);

    private static SingletonRegistration RegisterType(
        IServiceCollection services, [DynamicallyAccessedMembers(PublicConstructors)] Type type, string? name, OnLeaseLost onLeaseLost,
        WorkOptions options)
    {
        services.TryAddScoped(type);
        return new(type, name, onLeaseLost, options, scope => (IHostedService)scope.GetRequiredService(type));
    }

    /// <summary>Keeps a factory in the container, which then disposes of its service as before.</summary>
    private static Func<IServiceProvider, IHostedService> RegisterInstance(IServiceCollection services, ServiceDescriptor hosted)
    {
        if (hosted.ImplementationFactory is not { } create) return _ => (IHostedService)hosted.ImplementationInstance!;

        services.AddKeyedSingleton(serviceKey: hosted, (provider, _) => create(provider));
        return scope => (IHostedService)scope.GetRequiredKeyedService<object>(hosted);
    }

    /// <summary>Gives the service its place among the hosted services, unless another module has already added it.</summary>
    private static void AddProxy(IServiceCollection services, int position, SingletonRegistration added)
    {
        var singletons = WorkerRegistration.Find(services)!.Singletons;
        if (added.Type is not null && singletons.Find(one => (one.Type, one.Name) == (added.Type, added.Name)) is { } earlier)
        {
            if (earlier.HasSameOptions(added)) return;

            throw new ArgumentException($"{added.Subject} was added twice, with different options: add it once");
        }

        singletons.Add(added);
        services.Insert(position, ServiceDescriptor.Singleton<IHostedService, SingletonProxy>(
            provider => new(provider.GetRequiredService<SingletonGroups>().Add(added))));
    }
}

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
    /// Do not pass a scheduler such as Quartz, because its next owner would repeat or miss occurrences. Call <c>AddJob</c> for each job.
    /// </typeparam>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="onLeaseLost">Whether the service restarts, or its process exits. Services with the same name must agree.</param>
    /// <param name="name">
    /// Services with the same name run together, in one replica. 1 to 64 ASCII letters, digits, dots, hyphens and underscores. Never change
    /// it: replicas with different names both run the service.
    /// </param>
    /// <param name="configure">Sets a health check or a progress timeout. Called at once.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="onLeaseLost"/> or the name is invalid, or the type was already added under that name with other options.
    /// </exception>
    /// <remarks>
    /// The start of the host throws an <see cref="InvalidOperationException"/> if the type would also run as a plain hosted service, if
    /// services with the same name differ in <paramref name="onLeaseLost"/>, or if a process with a node has chosen
    /// <see cref="OnLeaseLost.Exit"/>. This method calls <c>AddWorkers</c>, which every node must call too.
    /// </remarks>
    public static RaftBuilder AddSingletonService<[DynamicallyAccessedMembers(PublicConstructors)] T>(
        this RaftBuilder builder, OnLeaseLost onLeaseLost, string name, Action<WorkOptions>? configure = null)
        where T : class, IHostedService
    {
        var services = Prepare(builder, onLeaseLost, name);
        var added = Register(services, ServiceDescriptor.Singleton<IHostedService, T>(), name, onLeaseLost, WorkOptions.Create(configure));

        // Several modules of a program may add the same service.
        var earlier = WorkerRegistration.Find(services)!.Singletons.Find(one => (one.Type, one.Name) == (typeof(T), name));
        if (earlier is null) AddProxy(services, services.Count, added);
        else if (!earlier.HasSameOptions(added))
            throw new ArgumentException($"{added.Subject} was added twice, with different options: add it once", nameof(configure));
        return builder;
    }

    /// <summary>Turns the hosted services that a function registers, such as a message bus, into singleton services.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="onLeaseLost">Usually <see cref="OnLeaseLost.Exit"/>, because few libraries can start twice in one process.</param>
    /// <param name="register">Called at once, with the application's services. Other services that it adds are left unchanged.</param>
    /// <param name="name">Services with the same name run together, in one replica. Never change it.</param>
    /// <param name="configure">Sets a health check or a progress timeout for each of the services. Called at once.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="onLeaseLost"/> or the name is invalid. Or the function adds no hosted service, or adds a hosted service of RxRaft.
    /// Or the services should restart, but one is registered as a factory or an instance, which might return the old service.
    /// </exception>
    /// <remarks>The rules of <c>AddSingletonService</c> apply. Each service keeps its place in the order of the hosted services.</remarks>
    public static RaftBuilder AddSingletonServices(
        this RaftBuilder builder, OnLeaseLost onLeaseLost, Action<IServiceCollection> register, string name,
        Action<WorkOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(register);
        var services = Prepare(builder, onLeaseLost, name);
        var (options, added) = (WorkOptions.Create(configure), FindAddedServices(services, register, name));
        if (FindProblem(added, onLeaseLost) is { } problem) throw new ArgumentException(problem, nameof(register));

        foreach (var hosted in added)
        {
            var position = services.IndexOf(hosted);
            services.RemoveAt(position);
            AddProxy(services, position, Register(services, hosted, name, onLeaseLost, options));
        }

        return builder;
    }

    private static IServiceCollection Prepare(RaftBuilder builder, OnLeaseLost onLeaseLost, string name)
    {
        WorkerRegistration.RequireName(name);
        if (!Enum.IsDefined(onLeaseLost))
            throw new ArgumentException($"{onLeaseLost} is not valid: pass OnLeaseLost.Restart or OnLeaseLost.Exit", nameof(onLeaseLost));

        var services = builder.AddWorkers().Services;
        if (services.Any(one => one.ServiceType == typeof(SingletonGroups))) return services;

        // First, so that the container disposes of it after the other hosted services.
        services.AddSingleton(SingletonGroups.Create);
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, SingletonGroups>(own => own.GetRequiredService<SingletonGroups>()));
        return services;
    }

    /// <remarks>The function sees what was taken over earlier, so that <c>AddHostedService</c> still adds a service only once.</remarks>
    private static ServiceDescriptor[] FindAddedServices(IServiceCollection services, Action<IServiceCollection> register, string name)
    {
        var takenOver = WorkerRegistration.Find(services)!.Singletons.Where(one => one.Name == name).Select(one => one.Hosted).ToList();
        var earlier = services.Add(takenOver).ToArray();
        register(services);
        takenOver.ForEach(hosted => services.Remove(hosted));
        return [.. services.Except(earlier).Where(one => one.ServiceType == typeof(IHostedService) && !one.IsKeyedService)];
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

    private static SingletonRegistration Register(
        IServiceCollection services, ServiceDescriptor hosted, string name, OnLeaseLost onLeaseLost, WorkOptions options)
    {
        if (hosted.ImplementationType is not { } type) return new(hosted, name, onLeaseLost, options, RegisterInstance(services, hosted));

        services.TryAddScoped(type);
        return new(hosted, name, onLeaseLost, options, scope => (IHostedService)scope.GetRequiredService(type));
    }

    /// <summary>Keeps a factory in the container, which then disposes of its service as before.</summary>
    private static Func<IServiceProvider, IHostedService> RegisterInstance(IServiceCollection services, ServiceDescriptor hosted)
    {
        if (hosted.ImplementationFactory is not { } create) return _ => (IHostedService)hosted.ImplementationInstance!;

        services.AddKeyedSingleton(serviceKey: hosted, (provider, _) => create(provider));
        return scope => (IHostedService)scope.GetRequiredKeyedService<object>(hosted);
    }

    /// <summary>Gives the service its place among the hosted services.</summary>
    private static void AddProxy(IServiceCollection services, int position, SingletonRegistration added)
    {
        WorkerRegistration.Find(services)!.Singletons.Add(added);
        services.Insert(position, added.Proxy);
    }
}

using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Checks how the classes that RxRaft runs are registered, before any service has started.</summary>
internal static class ServiceRegistrations
{
    private static bool IsHosted(this ServiceDescriptor service, Type type) =>
        service.ServiceType == typeof(IHostedService) && FindImplementation(service) == type;

    public static void RequireNotHosted(this IServiceCollection services, Type type)
    {
        if (services.Any(one => one.IsHosted(type))) throw CreateHostedFailure(type);
    }

    /// <summary>A factory of hosted services need not declare what it creates, so the registrations do not show all.</summary>
    public static void RequireNotHosted(this IServiceProvider services, Type type)
    {
        if (services.GetServices<IHostedService>().Any(hosted => hosted.GetType() == type)) throw CreateHostedFailure(type);
    }

    public static void RequireNewInstances(this IServiceCollection services, Type type)
    {
        if (Find(services, type) is { Lifetime: ServiceLifetime.Singleton })
            throw new InvalidOperationException($"{type.Name} is a singleton of the container, but each execution needs a new instance: "
                + $"remove AddSingleton<{type.Name}>. If other services use {type.Name}, move what they need into a class of its own");
    }

    /// <summary>A missing service must stop a rollout, and not show only at night. No constructor runs: it might need a database.</summary>
    public static void RequireDependencies(this IServiceCollection services, Type type, IServiceProvider provider)
    {
        if (Find(services, type)?.ImplementationType?.GetConstructors() is not [var only]) return;
        if (provider.GetService<IServiceProviderIsService>() is not { } known) return;

        var missing = only.GetParameters().FirstOrDefault(one =>
            !one.IsOptional && !one.IsDefined(typeof(FromKeyedServicesAttribute), inherit: false) && !known.IsService(one.ParameterType));
        if (missing is not null)
            throw new InvalidOperationException($"{type.Name} needs a {missing.ParameterType}: add that to the services");
    }

    private static ServiceDescriptor? Find(IServiceCollection services, Type type) =>
        services.LastOrDefault(one => !one.IsKeyedService && one.ServiceType == type);

    /// <remarks>A decorator of hosted services, such as that of Scrutor 7, gives the original registration a key.</remarks>
    private static Type? FindImplementation(ServiceDescriptor service) => service.IsKeyedService
        ? service.KeyedImplementationType
        : service.ImplementationType ?? service.ImplementationInstance?.GetType() ?? service.ImplementationFactory?.Method.ReturnType;

    private static InvalidOperationException CreateHostedFailure(Type type) => new(
        $"{type.Name} should run in one process, but it is also a hosted service of every process: remove AddHostedService<{type.Name}>. "
        + "If a library adds it, register that library within AddSingletonServices, and nowhere else");
}

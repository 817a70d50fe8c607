using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>One singleton service, as it was added.</summary>
/// <param name="Hosted">How it would be registered as a plain hosted service.</param>
/// <param name="Name">Services with the same name run in one replica.</param>
/// <param name="Resolve">Gets the scope of the instance.</param>
internal sealed record SingletonRegistration(
    ServiceDescriptor Hosted, string Name, OnLeaseLost OnLeaseLost, WorkOptions Options, Func<IServiceProvider, IHostedService> Resolve)
{
    /// <summary>Null if a factory or an instance was registered, which need not declare it.</summary>
    public Type? Type => Hosted.ImplementationType;

    /// <summary>What takes the place of <see cref="Hosted"/> among the services.</summary>
    /// <remarks>It is no factory, because a program such as a migrator removes its background services by their types.</remarks>
    public ServiceDescriptor Proxy { get; } = ServiceDescriptor.Singleton<IHostedService, SingletonProxy>();

    /// <summary>The name of its class, for messages.</summary>
    public string Subject => Type is null ? "A hosted service from AddSingletonServices" : FormatClass(Type);

    /// <summary>Returns the name of a class with its type arguments. It has no space, so that a label can separate names by one.</summary>
    public static string FormatClass(Type type) => type.IsConstructedGenericType
        ? $"{type.GetPlainName()}<{string.Join(',', type.GenericTypeArguments.Select(FormatClass))}>"
        : type.Name;

    public bool HasSameOptions(SingletonRegistration other) => OnLeaseLost == other.OnLeaseLost
        && (Options.HealthCheck, Options.ProgressTimeout) == (other.Options.HealthCheck, other.Options.ProgressTimeout);
}

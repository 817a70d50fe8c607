using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>Marks services to which the workers were added.</summary>
internal sealed class WorkerRegistration(RaftBuilder builder)
{
    public RaftBuilder Builder => builder;

    public List<SingletonRegistration> Singletons { get; } = [];

    /// <summary>The groups of the jobs.</summary>
    public System.Collections.Generic.HashSet<string> Groups { get; } = [];

    /// <remarks>Dots alone could not be part of a URL, so no operator could reach such a job.</remarks>
    public static void RequireName(string name)
    {
        if (name is not { Length: <= 64 } || name.Trim('.') is ""
            || !name.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '-' or '_'))
            throw new ArgumentException($"The name is '{name}': use 1 to 64 ASCII letters, digits, '.', '-' and '_'", nameof(name));
    }

    /// <returns>Null before <c>AddWorkers</c>.</returns>
    public static WorkerRegistration? Find(IServiceCollection services) =>
        services.FirstOrDefault(one => one.ServiceType == typeof(WorkerRegistration))?.ImplementationInstance as WorkerRegistration;
}

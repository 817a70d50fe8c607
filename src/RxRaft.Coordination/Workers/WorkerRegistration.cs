using System.Linq;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>Marks services to which the workers were added.</summary>
internal sealed class WorkerRegistration
{
    /// <summary>The groups of the jobs and singleton services.</summary>
    public System.Collections.Generic.HashSet<string> Groups { get; } = [];

    /// <returns>Null before <c>AddWorkers</c>.</returns>
    public static WorkerRegistration? Find(IServiceCollection services) =>
        services.FirstOrDefault(one => one.ServiceType == typeof(WorkerRegistration))?.ImplementationInstance as WorkerRegistration;
}

using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Starts the jobs of a host.</summary>
/// <remarks>It is a background service, so that a program which removes those, such as a migrator, runs no job.</remarks>
internal sealed class JobStarter(IEnumerable<IJobHost> jobs) : BackgroundService
{
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var job in jobs) job.Start();
        return Task.CompletedTask;
    }

    /// <remarks>The workers leave all their groups by themselves.</remarks>
    public override Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
}

/// <summary>A <see cref="JobHost{T}"/> of any type.</summary>
internal interface IJobHost
{
    void Start();
}

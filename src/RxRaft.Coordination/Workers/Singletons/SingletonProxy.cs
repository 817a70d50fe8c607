using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Takes the place of a singleton service among the hosted services. So the host constructs, watches and stops it.</summary>
internal sealed class SingletonProxy(SingletonGroups groups) : BackgroundService, IHostedLifecycleService, IAsyncDisposable
{
    private readonly IProxyTarget service = groups.AddNext();

    public override Task? ExecuteTask => service.Execution;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => service.StopAsync(HostPhase.Stopping, cancellationToken);

    public override Task StopAsync(CancellationToken cancellationToken) => service.StopAsync(HostPhase.Stop, cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => service.StopAsync(HostPhase.Stopped, cancellationToken);

    public ValueTask DisposeAsync() => (service as IAsyncDisposable)?.DisposeAsync() ?? default;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
}

/// <summary>What the host does with one service of a <see cref="SingletonGroup"/>.</summary>
internal interface IProxyTarget
{
    /// <summary>The host handles its exception as that of any <see cref="BackgroundService"/>.</summary>
    Task Execution { get; }

    Task StopAsync(HostPhase phase, CancellationToken shutdownTimeout);
}

/// <summary>The methods of <see cref="IHostedLifecycleService"/>.</summary>
internal enum HostPhase { Starting, Start, Started, Stopping, Stop, Stopped }

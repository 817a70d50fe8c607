using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Runs one leader service while the node is the leader, and stops it before the node transfers leadership.</summary>
/// <param name="run">Gets the instance of one execution, its context, and the token that stops it.</param>
internal sealed class LeaderServiceHost<T>(
    IServiceProvider services, TimeSpan? progressTimeout, Func<T, WorkContext, CancellationToken, Task> run)
    : IHostedService, IDisposable
    where T : class
{
    private static readonly string ServiceName = typeof(T).Name;

    private readonly RaftHost raft = services.GetRequiredService<RaftHost>();
    private readonly IServiceScopeFactory scopeFactory = services.GetRequiredService<IServiceScopeFactory>();
    private readonly IOptions<RaftOptions> options = services.GetRequiredService<IOptions<RaftOptions>>();
    private readonly ILogger logger = services.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private readonly CancellationTokenSource stop = new();
    private Task running = Task.CompletedTask;
    private Task? stopped;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        services.RequireNotHosted(typeof(T));
        services.GetRequiredService<IProcessEnvironment>().Work.Expect(WorkId.OfLeader(ServiceName).Name);
        running = RunWhileLeaderAsync();
        raft.StopBeforeTransfer(StopAsync);
        return Task.CompletedTask;
    }

    /// <remarks>Called before the transfer of leadership, and again by the host. Both calls share one task and one timeout.</remarks>
    public Task StopAsync(CancellationToken cancellationToken) => stopped ??= CancelAndWaitAsync(cancellationToken);

    private async Task CancelAndWaitAsync(CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(options.Value.LeadershipTransferTimeout, raft.Time, cancellationToken);

        await stop.CancelAsync().ConfigureAwait(false);
        await running.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted) logger.LeaderServiceStopTimedOut(ServiceName, options.Value.LeadershipTransferTimeout);
    }

    public void Dispose()
    {
        stop.Cancel();
        stop.Dispose();
    }

    private async Task RunWhileLeaderAsync()
    {
        var node = await raft.NodeStarted.FirstAsync().ToTask(stop.Token).ConfigureAwait(false);
        await node.Runtime.LeaderWork.Run(ServiceName, RunOnceAsync, progressTimeout, stop.Token).ConfigureAwait(false);
    }

    private Task RunOnceAsync(WorkContext context, CancellationToken leadershipLost) =>
        scopeFactory.RunAsync<T>(service => run(service, context, leadershipLost), context);
}

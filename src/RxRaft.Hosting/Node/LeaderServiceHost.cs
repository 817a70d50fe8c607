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
internal sealed class LeaderServiceHost<T>(
    RaftHost raft, IServiceScopeFactory scopeFactory, IOptions<RaftOptions> options, ILoggerFactory loggerFactory,
    IProcessEnvironment process, TimeSpan? progressTimeout)
    : IHostedService, IDisposable
    where T : class, ILeaderService
{
    private static readonly string ServiceName = typeof(T).Name;

    private readonly ILogger logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private readonly CancellationTokenSource stop = new();
    private Task running = Task.CompletedTask;
    private Task? stopped;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        process.Work.Expect(WorkId.OfLeader(ServiceName).Name);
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
        scopeFactory.RunAsync<T>(service => service.ExecuteAsync(context.FencingToken, leadershipLost), context);
}

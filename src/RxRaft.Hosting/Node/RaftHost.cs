using System.Collections.Concurrent;
using System.Linq;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Starts the node with the .NET host, transfers leadership when the shutdown begins, and stops the node.</summary>
/// <remarks>
/// Hosted services may need the node while they start and stop, in whatever order they were added. So it starts in the phase before
/// theirs, and stops in the phase after theirs. A decorator of hosted services hides those phases, and so does the old
/// <c>WebHostBuilder</c>. The node then starts in its turn, and stops when it is disposed. A request starts it even before the host.
/// </remarks>
/// <param name="startNode">Starts the node on its storage and transport.</param>
/// <param name="nodeFactory">Opens the storage and the transport.</param>
/// <param name="options">Already validated.</param>
internal sealed class RaftHost(
    NodeStarter startNode, NodeFactory nodeFactory, IOptions<RaftOptions> options, IHostApplicationLifetime lifetime,
    ILoggerFactory loggerFactory, NodeHistory history, INodeEnvironment environment, HostedOutboxes outboxes,
    ClientServingStarter clientServing, OperatorServingStarter serveOperators, IProcessEnvironment process, NodeStart start)
    : IHostedLifecycleService, IAsyncDisposable
{
    /// <summary>The time for the node to stop if its state machine or its work hangs, or the shutdown timeout is used up.</summary>
    private static readonly TimeSpan MinStopTime = TimeSpan.FromSeconds(1);

    private readonly ILogger logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private readonly TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource shutdownTimeout = new();       // cancelled when the host no longer waits
    private readonly ConcurrentQueue<Func<CancellationToken, Task>> leaderServiceStops = new();
    private readonly Lock startGate = new();
    private ExceptionDispatchInfo? startFailure;
    private bool isDisposed;
    private Task? transferTask;
    private int stopping;

    /// <inheritdoc cref="NodeStart.Running"/>
    public RunningNode? Running => start.Running;

    /// <summary>Whether the shutdown of the host or of the node has begun.</summary>
    public bool IsStopping =>
        lifetime.ApplicationStopping.IsCancellationRequested || Volatile.Read(ref transferTask) is not null
        || Volatile.Read(ref stopping) == 1;

    /// <summary>Completes when the node has stopped or halted. If it halted, the host has then been requested to stop.</summary>
    public Task Monitoring { get; private set; } = Task.CompletedTask;

    /// <inheritdoc cref="NodeStart.Node"/>
    public IObservable<RaftNode> NodeStarted => start.Node;

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public RaftNode Node => StartedNode.Node;

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public NodeResources Resources => StartedNode.Resources;

    /// <inheritdoc cref="INodeEnvironment.Time"/>
    public TimeProvider Time => environment.Time;

    /// <summary>How long a planned handover waits for the outboxes, and for leader services.</summary>
    public TimeSpan DrainTimeout => options.Value.LeadershipTransferTimeout;

    private RunningNode StartedNode => Running ?? throw new InvalidOperationException(
        "The Raft node has not started. It starts with its host, normally before StartAsync of all hosted services");

    public static ObjectDisposedException CreateDisposedFailure() =>
        new(nameof(RaftNode), "The host was stopped or disposed before its node had started");

    /// <summary>Registers a leader service, which must return before the node transfers leadership.</summary>
    public void StopBeforeTransfer(Func<CancellationToken, Task> stopService) => leaderServiceStops.Enqueue(stopService);

    public void LogObserverFailure(string stream, Exception failure) => logger.ObserverFailed(failure, stream);

    /// <summary>Starts the node, unless that has happened. After a failure, each call throws the same exception. Thread-safe.</summary>
    public void Start()
    {
        lock (startGate)
        {
            startFailure?.Throw();
            if (Running is not null) return;
            if (isDisposed || lifetime.ApplicationStopped.IsCancellationRequested)
            {
                start.End(reason: null);
                throw CreateDisposedFailure();
            }

            try
            {
                StartNode();
            }
            catch (Exception failure)
            {
                startFailure = ExceptionDispatchInfo.Capture(failure);
                start.End(failure);
                throw;
            }
        }
    }

    /// <summary>Returns the node, and first starts it on another thread if the host has not done that.</summary>
    /// <exception cref="RaftRequestException">The start takes longer than a request may.</exception>
    /// <remarks>
    /// The host may never start without the reply, as when a program takes a lock for its migrations between Build and Run.
    /// The caller may also be the constructor of a service that the start needs.
    /// </remarks>
    public async Task<RaftNode> StartAndWaitAsync(CancellationToken cancellationToken)
    {
        using var timer = Time.CreateTimer(_ => TryStart(), state: null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        using var timeout = new LinkedTimeout(options.Value.RequestTimeout, Time, cancellationToken);
        try
        {
            await start.WaitAsync(timeout.Token).ContinueInline();
        }
        catch (OperationCanceledException) when (timeout.Token.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw RaftRequestException.ForTimeout("the node is still starting", mayHaveEffect: false);
        }

        return Running?.Node ?? throw CreateDisposedFailure();
    }

    /// <inheritdoc cref="NodeStart.WaitAsync"/>
    public Task WaitForStartAsync(CancellationToken cancellationToken) => start.WaitAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Start();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => StartingAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Gives up leadership. The node then serves the remaining requests as a follower.</summary>
    /// <remarks>
    /// <see cref="StoppedAsync"/> would be too late: a web server stops before the node, and waits for its open requests until the whole
    /// shutdown timeout is over.
    /// </remarks>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (Running is not { Node: var node }) return;

        // A host calls this twice if the application stops it while RunAsync waits.
        lock (leaderServiceStops)
            transferTask ??= Task.Run(() => GiveUpLeadershipAsync(node, cancellationToken), CancellationToken.None);
        await transferTask.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => StoppingAsync(cancellationToken);

    /// <param name="cancellationToken">Ends the wait, also that of a disposal that began before.</param>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await StopOnceAsync(async running =>
        {
            // The margin is for the timer of that timeout, which may be a little ahead of the node's clock.
            var work = running.Node.Runtime.LeaderWork;
            var hasOverdueWork = work.LongestStoppingTime >= 0.9 * options.Value.LeadershipTransferTimeout;
            var isShortWait = cancellationToken.IsCancellationRequested || hasOverdueWork || running.Node.State.StateMachine.Stall.IsSome;
            using var shortWait = isShortWait ? new CancellationTokenSource(MinStopTime, Time) : null;
            if (await running.StopAsync(shortWait?.Token ?? cancellationToken).ConfigureAwait(false)) logger.NodeStopped(running.Node.Id);
            else if (work.LongestStoppingTime > TimeSpan.Zero) logger.NodeStoppedBeforeItsWork(running.Node.Id);
            else logger.NodeStopTimedOut(running.Node.Id);
        }, cancellationToken).ConfigureAwait(false);
        if (cancellationToken.IsCancellationRequested) await shutdownTimeout.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Stops a node that the application disposes, or whose host was disposed without being stopped. Does not transfer
    /// leadership.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        lock (startGate) isDisposed = true;
        if (Running is not null)            // otherwise the options may be invalid
        {
            using var timeout = new LinkedTimeout(options.Value.LeadershipTransferTimeout, Time, shutdownTimeout.Token);
            await StopOnceAsync(running => running.StopAsync(timeout.Token), timeout.Token).ConfigureAwait(false);
        }

        EndNodeStarted();
    }

    private void TryStart()
    {
        try
        {
            Start();
        }
        catch (Exception)
        {
            // Start has ended the NodeStart, so the pending waits report the failure.
        }
    }

    private void StartNode()
    {
        start.LogObserverFailure = LogObserverFailure;
        var running = nodeFactory.StartNode(options.Value, startNode, () => DisposeAsync().AsTask(), clientServing.IsNeeded);
        start.Running = running;
        serveOperators(running);
        running.Resources.Peers.ServeRenewals((name, request) => running.Node.Machines.Find(name)?.LeaseRenewer?.Renew(request) ?? []);
        Monitoring = MonitorNodeAsync(running.Node);
        if (clientServing.IsNeeded) clientServing.Start(this);
        start.OnStarted(running.Node);
        _ = Monitoring.ContinueWith(
            _ => EndNodeStarted(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void EndNodeStarted() => start.End(Running?.Node.Completion.Exception?.InnerException);

    /// <exception cref="ObjectDisposedException">The node has already ended, so there is no leadership to transfer.</exception>
    private async Task GiveUpLeadershipAsync(RaftNode node, CancellationToken cancellationToken)
    {
        var transfers = options.Value.TransferLeadershipOnShutdown;
        if (transfers) await node.BeginShutdownAsync(cancellationToken).ConfigureAwait(false);

        // Also without a transfer: this node would repeat the interrupted work after its restart.
        await outboxes.DrainAsync().WaitAsync(DrainTimeout, Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!transfers) return;

        await Task.WhenAll(leaderServiceStops.Select(stop => stop(cancellationToken))).ConfigureAwait(false);

        var transfer = new ShutdownTransfer(
            node.Id, () => node.State, node.WaitUntilAsync, node.Operators.TryTransferLeadership, logger, Time);
        await transfer.TransferAsync(options.Value.LeadershipTransferTimeout, cancellationToken).ConfigureAwait(false);
        _ = transfer.RepeatWhileLeaderAsync(options.Value.LeadershipTransferTimeout, stopped.Task);
    }

    /// <summary>Stops the node if it has started. Only the first call stops it; later calls wait for the first.</summary>
    /// <remarks>The first call waits for the leader's work, so that work must not wait for the first call.</remarks>
    private async Task StopOnceAsync(Func<RunningNode, Task> stop, CancellationToken cancellationToken)
    {
        if (Running is not { } running) return;
        if (Interlocked.Exchange(ref stopping, 1) == 1)
        {
            if (!running.Node.IsCalledByLeaderWork)
                await stopped.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        try
        {
            await stop(running).ConfigureAwait(false);
        }
        finally
        {
            stopped.SetResult();
            EndNodeStarted();       // last, because an observer may block
        }
    }

    private async Task MonitorNodeAsync(RaftNode node)
    {
        try
        {
            await node.Completion.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            logger.NodeHalted(failure, node.Id, failure.Message);
            if (options.Value.StopHostOnFailure) StopHost();
        }

        history.OnStopped();
    }

    /// <summary>Stops the host, with an exit code that reports the failure unless the application has set one.</summary>
    private void StopHost()
    {
        process.SetFailureExitCode();
        lifetime.StopApplication();
    }
}

using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Medallion.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using RxRaft.Client;

namespace RxRaft.DistributedLock;

/// <summary>Creates the locks, reader-writer locks and semaphores of a Raft group. It is thread-safe: use one for the process.</summary>
/// <remarks>In a host, inject it after <c>AddRxRaftLocks</c>. Any text is a name. Names are compared ordinally.</remarks>
public sealed class RaftLockProvider
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider, IDisposable, IAsyncDisposable
{
    private readonly LockClient client;
    private readonly Func<ValueTask> disposeResources;

    internal RaftLockProvider(LockClient client, Func<ValueTask> disposeResources) =>
        (this.client, this.disposeResources) = (client, disposeResources);

    /// <summary>Creates a provider without a host, in a process that is no voter. It connects in the background.</summary>
    /// <param name="options">The group, whose voters have called <c>AddRxRaftLocks</c>.</param>
    /// <param name="expiry">See <see cref="RaftLockOptions.Expiry"/>. Default: 10 s.</param>
    /// <param name="clockDriftBound">See <see cref="ProtocolSettings.ClockDriftBound"/>, which has the default. From 0.01 to 0.5.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names it.</exception>
    public static RaftLockProvider Connect(RemoteClientOptions options, TimeSpan? expiry = null, double? clockDriftBound = null)
    {
        var lockOptions = new RaftLockOptions
        {
            Expiry = expiry ?? RaftLockOptions.DefaultExpiry,
            Settings = ProtocolSettings.Default with { ClockDriftBound = clockDriftBound ?? ProtocolSettings.Default.ClockDriftBound },
        };
        if (lockOptions.FindProblems().FirstOrDefault() is { } problem) throw new ArgumentException(problem);

        var remote = RemoteClient.Connect(options, LockStateMachine.Instance);
        var metrics = new LockMetrics(options.Cluster, meterFactory: null, NullLoggerFactory.Instance);
        var timers = new LeaseScheduler("RxRaft locks");
        return Create(remote, lockOptions, metrics, Guid.NewGuid(), timers, () =>
        {
            timers.Dispose();
            return remote.DisposeAsync();
        });
    }

    /// <summary>Creates a lock. That costs nothing: the group knows a lock only while it has holders or waiters.</summary>
    /// <exception cref="ArgumentNullException">The name is null.</exception>
    public RaftLock CreateLock(string name) => new(client, name, LockMode.Exclusive);

    /// <inheritdoc cref="CreateLock"/>
    public RaftReaderWriterLock CreateReaderWriterLock(string name) => new(client, name);

    /// <summary>Creates a semaphore. It is independent of a lock with the same name.</summary>
    /// <param name="name">Any text.</param>
    /// <param name="maxCount">The number of tickets: at least 1, and the same in all processes.</param>
    /// <exception cref="ArgumentException">The name is null, or the count is below 1.</exception>
    public RaftSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxCount);
        return new(client, name, maxCount);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Ends all waits. Handles that are not disposed yet are lost, and their locks expire.</summary>
    public ValueTask DisposeAsync()
    {
        client.Dispose();
        return disposeResources();
    }

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);

    IDistributedReaderWriterLock IDistributedReaderWriterLockProvider.CreateReaderWriterLock(string name) => CreateReaderWriterLock(name);

    IDistributedSemaphore IDistributedSemaphoreProvider.CreateSemaphore(string name, int maxCount) => CreateSemaphore(name, maxCount);

    internal static RaftLockProvider Create(
        RemoteClient<LockTable, LockCommand, LockResult> remote, RaftLockOptions options, LockMetrics metrics, Guid id, IScheduler timers,
        Func<ValueTask> disposeResources)
    {
        var grants = remote.Observe(LockStateMachine.Grants, id).Select(value => value.Result);
        var connection = new LockConnection(id, remote.ProposeAsync, grants);
        var client = new LockClient(connection, options.Expiry, options.Settings.ClockDriftBound, timers, metrics);
        remote.CheckClusterIdentity = client.CheckIdentity;
        return new(client, disposeResources);
    }
}

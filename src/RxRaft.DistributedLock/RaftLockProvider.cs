using System.Reactive.Linq;
using Medallion.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using RxRaft.Client;

namespace RxRaft.DistributedLock;

/// <summary>Creates the locks, reader-writer locks and semaphores of a Raft group. It is thread-safe: use one for the process.</summary>
/// <remarks>In a host, inject it after <c>AddRxRaftLocks</c>. Names have 1 to 256 characters, and are compared ordinally.</remarks>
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
        return Create(remote, lockOptions, new(options.Cluster.Name, meterFactory: null, NullLoggerFactory.Instance), ownsRemote: true);
    }

    /// <summary>Creates a lock. That costs nothing: the group knows a lock only while it has holders or waiters.</summary>
    /// <exception cref="ArgumentException">The name is empty, or has more than 256 characters.</exception>
    public RaftLock CreateLock(string name) => new(client, RequireName(name));

    /// <inheritdoc cref="CreateLock"/>
    public RaftReaderWriterLock CreateReaderWriterLock(string name) => new(client, RequireName(name));

    /// <summary>Creates a semaphore. It is independent of a lock with the same name.</summary>
    /// <param name="name">1 to 256 characters.</param>
    /// <param name="maxCount">The number of tickets: at least 1, and the same in all processes.</param>
    /// <exception cref="ArgumentException">The name or the count is out of range.</exception>
    public RaftSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxCount);
        return new(client, RequireName(name), maxCount);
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
        RemoteClient<LockTable, LockCommand, LockResult> remote, RaftLockOptions options, LockMetrics metrics, bool ownsRemote)
    {
        var id = Guid.NewGuid();
        var grants = remote.Observe(LockStateMachine.Grants, id).Select(value => value.Result);
        var connection = new LockConnection(id, remote.ProposeAsync, grants);
        var timers = new LeaseScheduler("RxRaft locks");
        return new(new(connection, options.Expiry, options.Settings.ClockDriftBound, timers, metrics), () =>
        {
            timers.Dispose();
            return ownsRemote ? remote.DisposeAsync() : default;
        });
    }

    private static string RequireName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return name.Length <= LockTarget.MaxNameLength ? name : throw new ArgumentException(
            $"The name has {name.Length} characters, but at most {LockTarget.MaxNameLength} are allowed: use a hash of it", nameof(name));
    }
}

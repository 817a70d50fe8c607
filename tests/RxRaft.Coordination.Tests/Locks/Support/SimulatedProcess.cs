using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.DistributedLock;

/// <summary>A process with a provider, a clock of its own, and a connection to the group that can fail in each direction.</summary>
internal sealed class SimulatedProcess
{
    private readonly SimulatedLocks group;
    private readonly PausingScheduler scheduler;
    private readonly Dictionary<RaftLockHandle, CancellationToken> handles = [];

    public SimulatedProcess(SimulatedLocks group, Guid id, PausingScheduler scheduler)
    {
        (this.group, this.scheduler) = (group, scheduler);
        var grants = Observable.Generate(0, _ => true, tick => tick, tick => tick, _ => TimeSpan.FromMilliseconds(10), scheduler)
            .Where(_ => !LosesReplies).Select(_ => group.Latest.State.GetGrants(id));
        var machine = LockStateMachine.Instance;
        var renewals = LeaseConnection.Create(RenewInMemoryAsync, ProposeAsync, machine, scheduler);
        var options = new LeaseOptions { Lifetime = SimulatedLocks.Expiry };
        var keeper = new LeaseKeeper(renewals, id, "test", options, machine.RenewalsPerLifetime, scheduler);
        Locks = new(new(new(ProposeAsync, ReadAsync, grants), keeper, scheduler, group.Metrics), () => default);
    }

    public RaftLockProvider Locks { get; }

    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(3);

    public bool LosesCommands { get; set; }

    public bool LosesReplies { get; set; }

    public Func<ICommand<LockTable>, TimeSpan> CommandDelay { get; set; } = _ => TimeSpan.FromMilliseconds(1);

    /// <summary>Renewals in the memory of the leader still work.</summary>
    public bool LosesProposals { get; set; }

    /// <summary>Comes on top of <see cref="ReplyDelay"/>.</summary>
    public Func<ICommand<LockTable>, TimeSpan> ExtraReplyDelay { get; set; } = _ => TimeSpan.Zero;

    public TimeSpan ReplyDelay { get; set; } = TimeSpan.FromMilliseconds(1);

    public bool IsPaused => scheduler.IsPaused;

    public void Pause(TimeSpan duration) => scheduler.Pause(duration);

    public void Crash() => Pause(TimeSpan.FromDays(1));

    public Task<RaftLockHandle> Acquire(string name = "a", TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Track(Locks.CreateLock(name).AcquireAsync(timeout, cancellationToken));

    public Task<RaftLockHandle?> TryAcquire(string name = "a", TimeSpan timeout = default) =>
        Track(Locks.CreateLock(name).TryAcquireAsync(timeout));

    /// <summary>Includes the handle in the checks of the group.</summary>
    public async Task<T> Track<T>(ValueTask<T> attempt)
    {
        var result = await attempt;
        if (result is RaftLockHandle handle) handles.Add(handle, handle.HandleLostToken);
        return result;
    }

    public Task Release(RaftLockHandle handle)
    {
        handles.Remove(handle);
        return handle.DisposeAsync().AsTask();
    }

    /// <summary>A running process relies on the token that it has got earlier. A paused one asks again, as if it continued now.</summary>
    public IEnumerable<RaftLockHandle> GetValidHandles() => handles
        .Where(held => !(scheduler.IsPaused ? held.Key.HandleLostToken : held.Value).IsCancellationRequested).Select(held => held.Key);

    private Task<LeaseResult?> RenewInMemoryAsync(LeaseCommand.Renew renew, CancellationToken cancellationToken) =>
        SendAsync(new LockCommand.ForLeases(renew), leader => Task.FromResult(group.Monitors[leader].Renew(renew)), cancellationToken);

    private Task<bool> ReadAsync(CancellationToken cancellationToken) =>
        SendAsync(new LockCommand.ForLeases(new LeaseCommand.Expire()), _ => Task.FromResult(true), cancellationToken);

    private Task<T> ProposeAsync<T>(ICommand<LockTable, T> command, CancellationToken cancellationToken) => SendAsync(
        command,
        leader => LosesProposals ? new TaskCompletionSource<T>().Task : group.Cluster.GetClient<LockTable>(leader).ProposeAsync(command),
        cancellationToken);

    private Task<T> SendAsync<T>(ICommand<LockTable> command, Func<NodeId, Task<T>> execute, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<T>(cancellationToken);

        var reply = new TaskCompletionSource<T>();
        cancellationToken.Register(() => reply.TrySetCanceled(cancellationToken));
        scheduler.Schedule(RequestTimeout, () => reply.TrySetException(new RaftRequestException(RequestFailure.Unknown, "timed out")));
        if (!LosesCommands) group.Cluster.Schedule(CommandDelay(command), () => _ = DeliverAsync(command, execute, reply));
        return reply.Task;
    }

    private async Task DeliverAsync<T>(ICommand<LockTable> command, Func<NodeId, Task<T>> execute, TaskCompletionSource<T> reply)
    {
        if (group.Cluster.Leader is not { } leader) return;

        var result = await execute(leader);
        if (!LosesReplies) scheduler.Schedule(ReplyDelay + ExtraReplyDelay(command), () => reply.TrySetResult(result));
    }
}

using System.Collections.Generic;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>The membership of this process in a group of workers, until it is disposed or the host stops. Thread-safe.</summary>
/// <remarks>
/// The member gets partitions only while it has work for them. After an outage it rejoins automatically. If the cluster refuses the member,
/// as when the group is full, the member logs an error, degrades the health check <c>raft-workers</c>, and keeps trying.
/// </remarks>
public sealed class WorkerGroup : IAsyncDisposable, IDisposable
{
    private readonly RaftWorkers workers;
    private readonly WorkerServices services;
    private readonly WorkOptions options;
    private Task? finishing, shutdown;

    internal WorkerGroup(RaftWorkers workers, string name, int partitions, GroupMember self, WorkOptions options)
    {
        (this.workers, services, this.options, Name, Partitions, Self) = (workers, workers.Services, options, name, partitions, self);
        Left = workers.Runner.Join(name, partitions, self, options.HealthCheck, options.StartsOnce);
    }

    /// <summary>The name of the group.</summary>
    public string Name { get; }

    /// <summary>The number of partitions that this member has asked for. It gets work only while the group uses that number.</summary>
    public int Partitions { get; }

    /// <summary>This member, as the others see it.</summary>
    public GroupMember Self { get; }

    /// <summary>The values of <see cref="RaftWorkers.ObserveMembers"/>, until this member has left.</summary>
    public IObservable<IReadOnlyList<GroupMember>> Members => Guard(workers.ObserveMembers(Name).TakeUntil(Left));

    /// <summary>The values of <see cref="RaftWorkers.ObserveOwners"/>, until this member has left.</summary>
    public IObservable<IReadOnlyList<OwnedPartition>> Owners => Guard(workers.ObserveOwners(Name).TakeUntil(Left));

    /// <summary>Emits when the member has left. Fails if its node has halted.</summary>
    internal IObservable<Unit> Left { get; }

    /// <summary>Lets its work finish when the host stops. Only then does the member leave, and do the hosted services stop.</summary>
    /// <remarks>It gets the token of the host's shutdown timeout, and must not fail.</remarks>
    internal Func<CancellationToken, Task> FinishWork { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs work on each partition while this member owns it. A partition moves only when its work has returned.</summary>
    /// <param name="work">
    /// Starts on a thread of RxRaft, for all partitions concurrently. Its token is cancelled when the partition has to move, and when the
    /// lease is lost. After a lost lease the cluster cannot wait, so the work has 5 % of the lease's lifetime to return. After that time,
    /// or after a process pause, only the fencing token protects your data. Work that returns by itself keeps its partition, and is not
    /// started again for it, unless it has a progress timeout. That timeout or an unhealthy health check cancels the token too.
    /// </param>
    /// <param name="cancellationToken">Cancels the work on all partitions, and prevents it from starting again.</param>
    /// <returns>
    /// Completes when the token is cancelled or the member leaves, and all work has returned. Fails if the node of this process halts. If
    /// the work throws, the exception is logged, and the work starts again after 1 s, 2 s, 4 s, 8 s and then every 10 s. From the third
    /// failure in a row, each failure passes the partition to the next member, until the work makes progress. A failure does not affect the
    /// work on the other partitions.
    /// </returns>
    /// <exception cref="InvalidOperationException">The group has no partitions.</exception>
    public Task RunWhileOwnerAsync(Func<PartitionContext, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        RequireWork(work);
        return cancellationToken.IsCancellationRequested ? Task.CompletedTask : RunAsync();

        async Task RunAsync()
        {
            var ended = new TaskCompletionSource();
            var added = Add(new(
                (context, stop) => services.RunContinuousAsync(GetId(context), options, context, () => work(context, stop), stop),
                failure => ended.SetFromTask(failure is null ? Task.CompletedTask : Task.FromException(failure)),
                ReportsProgress: options.ProgressTimeout is not null));
            using var cancellation = cancellationToken.Register(added.Dispose);
            await ended.Task.ContinueInline();
        }
    }

    /// <summary>Subscribes to work on each partition while this member owns it, and forwards its values.</summary>
    /// <typeparam name="T">The values of the work.</typeparam>
    /// <param name="work">Returns the work for a partition. Called on a thread of RxRaft, for all partitions concurrently.</param>
    /// <returns>
    /// A cold observable: each subscription runs the work by itself. Values arrive one at a time, on the thread on which the work emits
    /// them. It completes when the member leaves. An error of the work does not reach the observer: it counts like an exception in
    /// <c>RunWhileOwnerAsync</c>, so the work is subscribed again after a backoff. Each value counts as progress.
    /// </returns>
    /// <exception cref="InvalidOperationException">The group has no partitions.</exception>
    /// <remarks>
    /// Each value is checked against the lease and the clock. A partition moves when the subscription to its work is disposed, and the
    /// observer has returned. Rx waits neither for an operator that is running nor for a task that it has cancelled. So put effects into
    /// the observer, without <c>ObserveOn</c>, or use <c>RunWhileOwnerAsync</c>.
    /// </remarks>
    public IObservable<T> WhileOwner<T>(Func<PartitionContext, IObservable<T>> work)
    {
        RequireWork(work);
        return Guard(Observable.Create<T>(observer =>
        {
            var forwarder = new WorkForwarder<T>(nameof(WhileOwner), observer, services.Threads);
            var added = Add(new(RunAsync, forwarder.End, ReportsProgress: options.ProgressTimeout is not null));
            return () =>
            {
                forwarder.Close();
                added.Dispose();
            };

            Task RunAsync(PartitionContext context, CancellationToken stop) => services.RunContinuousAsync(
                GetId(context), options, context, () => forwarder.Run(() => work(context), context, context.Lease.IsHeld, stop), stop);
        }));
    }

    /// <summary>Leaves the group: cancels all work, and hands over each partition as soon as its work has returned.</summary>
    /// <returns>Never fails. Waits for the work, and then at most 3 s for the cluster. So the work must not await this task.</returns>
    /// <remarks>While the process has lost its lease, it does not wait for the cluster.</remarks>
    public ValueTask DisposeAsync()
    {
        var left = new TaskCompletionSource();
        Left.Subscribe(_ => left.SetResult(), onError: _ => left.SetResult());
        Dispose();
        return new(left.Task);
    }

    /// <summary>Begins to leave the group, as <see cref="DisposeAsync"/> does, but does not wait.</summary>
    public void Dispose() => workers.Runner.Leave(Self.Id);

    /// <summary>Calls <see cref="FinishWork"/> once. Later calls share its task.</summary>
    internal Task FinishWorkAsync(CancellationToken shutdownTimeout) => finishing ??= FinishWork(shutdownTimeout);

    /// <remarks>The host calls this several times, one call after the other.</remarks>
    internal Task LeaveForShutdownAsync()
    {
        return shutdown ??= LeaveAsync();

        async Task LeaveAsync()
        {
            await FinishWorkAsync(CancellationToken.None).ContinueInline();
            await DisposeAsync().AsTask().ContinueInline();
        }
    }

    /// <returns>Cancels the work.</returns>
    internal IDisposable Add(PartitionWork work) => workers.Runner.Add(Self.Id, work);

    private WorkId GetId(PartitionContext partition) => new($"group:{Name}", TextFormat.Invariant($"partition {partition.Number}"));

    private void RequireWork(Delegate work)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (Partitions == 0) throw new InvalidOperationException($"The group '{Name}' has no partitions: pass their number to Join");
    }

    private IObservable<T> Guard<T>(IObservable<T> source, [CallerMemberName] string name = "") =>
        source.Guard(failure => services.Logger.ObserverFailed(failure, name));
}

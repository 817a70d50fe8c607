using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Joins groups of workers, and observes them. Inject it after <c>AddWorkers</c>. Thread-safe.</summary>
public sealed class RaftWorkers : IDisposable
{
    private readonly Lock gate = new();
    private readonly WorkerServices services;
    private readonly RaftProcess process;
    private ImmutableList<WorkerGroup> groups = [];
    private bool isStopped;

    internal RaftWorkers(WorkerServices services, RaftProcess process) => (this.services, this.process) = (services, process);

    internal WorkerServices Services => services;

    /// <summary>Adds a member to a group. It returns at once, and joins in the background as soon as the cluster answers.</summary>
    /// <param name="group">1 to 256 bytes in UTF-8. Names are compared ordinally.</param>
    /// <param name="partitions">
    /// From 0 to 4,096. With 0, this member only appears in the list. If members differ, as in a rolling deployment, the group uses the
    /// number that most of those with work have, and the others wait. All work under the old number ends before any starts under the new.
    /// </param>
    /// <param name="value">What others see of this member, such as its address. At most 256 bytes in UTF-8.</param>
    /// <exception cref="ArgumentException">An argument is null or out of range.</exception>
    public WorkerGroup Join(string group, int partitions = 0, string value = "")
    {
        Validate(group, partitions, value);
        var joined = new WorkerGroup(this, services, group, partitions, new(CreateMemberId(), value));
        lock (gate)
        {
            groups = groups.Add(joined);
            if (isStopped) joined.Runner.Dispose();
        }

        joined.Runner.Left.Subscribe(_ => Forget(joined), onError: _ => Forget(joined));
        return joined;
    }

    /// <summary>Observes the live members of a group, in the order of their ids, without joining it.</summary>
    /// <returns>
    /// The current list and later ones, with the rules of <see cref="IRaftClient{TState, TCommand, TResult}.Observe"/>. A member that has
    /// died stays until its lease expires. During an outage nothing arrives, so do not decide by this list where work may run.
    /// </returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public IObservable<IReadOnlyList<GroupMember>> ObserveMembers(string group) => Observe(WorkersPart.Members, group, members => members);

    /// <summary>Observes the partitions of a group that have an owner, in the order of their numbers, without joining it.</summary>
    /// <inheritdoc cref="ObserveMembers"/>
    public IObservable<IReadOnlyList<OwnedPartition>> ObserveOwners(string group) => Observe(WorkersPart.Shares, group, shares =>
        from share in shares
        from assignment in share.Assignments
        orderby assignment.Number
        select new OwnedPartition(assignment.Number, assignment.Token, share.Member));

    void IDisposable.Dispose() => Stop().ForEach(group => group.Runner.Dispose());

    /// <summary>Says for each member that does not do all its work, why not.</summary>
    internal string[] FindProblems() => [.. Volatile.Read(ref groups).Select(group => group.Runner.Problem).OfType<string>()];

    /// <summary>Returns the longest time for which work on a partition has ignored its cancellation; zero if none does.</summary>
    internal TimeSpan GetLongestStoppingTime() =>
        Volatile.Read(ref groups).Select(group => group.Runner.LongestStoppingTime).DefaultIfEmpty().Max();

    /// <summary>Leaves all groups, also those that are joined later.</summary>
    internal Task LeaveAllAsync() => Task.WhenAll(Stop().Select(group => group.DisposeAsync().AsTask()));

    private static void Validate(string group, int partitions = 0, string value = "")
    {
        ArgumentNullException.ThrowIfNull(group);
        ArgumentNullException.ThrowIfNull(value);
        if (WorkerStateMachine.FindProblem(group, partitions, value).Case is string problem) throw new ArgumentException(problem);
    }

    private IObservable<IReadOnlyList<TItem>> Observe<T, TItem>(
        RaftQuery<WorkerTable, string, T> query, string group, Func<T, IEnumerable<TItem>> getItems)
    {
        Validate(group);
        return services.Observe(query, group, cause => cause is RejectionCause.PartNotActive or RejectionCause.ApplyStopped)
            .Select(result => getItems(result).ToValueList())
            .DistinctUntilChanged()
            .Guard(failure => services.Logger.ObserverFailed(failure, nameof(RaftWorkers)));
    }

    /// <remarks>Nodes let a remote client act only under its own ids.</remarks>
    private Guid CreateMemberId() => services.Client is RaftClient<WorkerTable, WorkerCommand, WorkerResult> remote
        ? remote.Sender.Pool.Ids.Create()
        : process.CreateId();

    private ImmutableList<WorkerGroup> Stop()
    {
        lock (gate)
        {
            isStopped = true;
            return groups;
        }
    }

    private void Forget(WorkerGroup group)
    {
        lock (gate) groups = groups.Remove(group);
    }
}

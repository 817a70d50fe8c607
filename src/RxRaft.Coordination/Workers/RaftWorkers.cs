using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Joins groups of workers, and observes them. Inject it after <c>AddWorkers</c>. Thread-safe.</summary>
public sealed class RaftWorkers : IDisposable
{
    private readonly Lock gate = new();
    private readonly System.Collections.Generic.HashSet<WorkerGroup> groups = [];
    private readonly ConcurrentDictionary<string, string> otherProblems = new(StringComparer.Ordinal);
    private readonly WorkerServices services;
    private readonly RaftProcess process;
    private bool isStopped;

    internal RaftWorkers(WorkerServices services, RaftProcess process) =>
        (this.services, this.process, Runner) = (services, process, new(services));

    internal WorkerRunner Runner { get; }

    internal WorkerServices Services => services;

    /// <summary>Adds a member to a group. It returns at once, and joins in the background as soon as the cluster answers.</summary>
    /// <param name="group">1 to 256 bytes in UTF-8. Names are compared ordinally.</param>
    /// <param name="partitions">
    /// From 0 to 4,096. With 0, this member only appears in the list of members. If members pass different numbers, as in a rolling
    /// deployment, the group uses the number that most members with work have passed, and the other members wait. All work under the old
    /// number ends before any work starts under the new number.
    /// </param>
    /// <param name="value">What others see of this member, such as its address. At most 256 bytes in UTF-8.</param>
    /// <param name="configure">Sets a progress timeout or a health check for all work of this member. Called at once.</param>
    /// <exception cref="ArgumentException">An argument is null or out of range.</exception>
    /// <exception cref="InvalidOperationException">The options name a health check that does not exist.</exception>
    /// <remarks>
    /// A cluster has at most 1,000 groups, with 16,384 partitions and 40,000 members in total. A group has at most 2,000 members.
    /// Jobs and singleton services count as groups.
    /// </remarks>
    public WorkerGroup Join(string group, int partitions = 0, string value = "", Action<WorkOptions>? configure = null)
    {
        Validate(group, partitions, value);
        var options = WorkOptions.Create(configure);
        services.HealthChecks.Require(options.HealthCheck);
        var joined = new WorkerGroup(this, group, partitions, new(process.CreateId(), value), options);
        bool isTooLate;
        lock (gate)
        {
            groups.Add(joined);
            isTooLate = isStopped;
        }

        joined.Left.Subscribe(_ => Forget(joined), onError: _ => Forget(joined));
        if (isTooLate) joined.Dispose();
        return joined;
    }

    /// <summary>Observes the live members of a group, in the order of their ids, without joining it.</summary>
    /// <returns>
    /// A live query of the list, with the rules of <see cref="IRaftClient{TState}.Observe"/>. A member that has crashed stays in the list
    /// until its lease expires. Nothing arrives during an outage, so do not use this list to decide where work may run.
    /// </returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public IObservable<IReadOnlyList<GroupMember>> ObserveMembers(string group) =>
        Observe(WorkerQueries.Members, group, members => members);

    /// <summary>Observes the partitions of a group that have an owner, in the order of their numbers, without joining it.</summary>
    /// <inheritdoc cref="ObserveMembers"/>
    public IObservable<IReadOnlyList<OwnedPartition>> ObserveOwners(string group) => Observe(WorkerQueries.Shares, group, shares =>
        from share in shares
        from assignment in share.Partitions
        orderby assignment.Number
        select new OwnedPartition { Number = assignment.Number, FencingToken = assignment.Token, Owner = share.Member });

    /// <summary>Observes how the occurrences of a job end. This process need not have the job.</summary>
    /// <param name="job">The name that was passed to <c>AddJob</c>. Nothing arrives while the job does not exist.</param>
    /// <returns>
    /// The records that the cluster has, oldest first, and then each new record, once. They arrive on a thread of RxRaft. The cluster keeps
    /// the latest 30 records. If more are added while an observer is disconnected, the observer misses the earlier ones. After a restore,
    /// an occurrence can have a second record.
    /// </returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public IObservable<JobRecord> ObserveJobHistory(string job)
    {
        ArgumentException.ThrowIfNullOrEmpty(job);
        Validate(JobState.GroupPrefix + job);
        JobRecord[] none = [];
        return services.Observe(WorkerQueries.JobHistories, JobState.GroupPrefix + job, ThrowIfForbidden)
            .Scan((Before: none, After: none), (last, history) => (last.After, history))
            .SelectMany(change => change.After.Except(change.Before))
            .Guard(failure => services.Logger.ObserverFailed(failure, nameof(ObserveJobHistory)));
    }

    void IDisposable.Dispose()
    {
        if (!process.OutlastsHost) Runner.Stop();
    }

    /// <inheritdoc cref="WorkerSchedule.FindProblems"/>
    internal string[] FindProblems() => [.. Runner.State.FindProblems(), .. otherProblems.Values.Order(StringComparer.Ordinal)];

    /// <summary>Adds a problem of a group to the health check, or removes it with null.</summary>
    internal void SetProblem(string group, string? problem)
    {
        if (problem is null) otherProblems.TryRemove(group, out _);
        else otherProblems[group] = problem;
    }

    /// <summary>Lets the lease of a client outlast its host, with all that renews it. Only the end of the process then ends it.</summary>
    internal void KeepLeaseUntilExit(RequestSender connections) =>
        process.OutlastsHost = services.Leases.IgnoresDisposal = connections.IgnoresDisposal = true;

    /// <remarks>A group has the count 0 from its join on, or its first failure would be no increase. Jobs have other metrics.</remarks>
    internal IEnumerable<Measurement<long>> MeasureFailures() => Runner.State.Members.Values
        .Select(member => member.Key.Group)
        .Where(group => !group.StartsWith(JobState.GroupPrefix, StringComparison.Ordinal))
        .Union(services.Failures.Keys)
        .Select(group => new Measurement<long>(services.Failures.GetValueOrDefault(group), RaftMetrics.Tag("rxraft.workers.group", group)));

    /// <summary>Returns the longest time for which work on a partition has ignored its cancellation; zero if none does.</summary>
    internal TimeSpan GetLongestStoppingTime() => Runner.State.Members.Values.SelectMany(member => member.Supervisors)
        .Select(one => one.Value.GetStoppingTime(services.Now)).DefaultIfEmpty().Max();

    /// <summary>Begins the grace periods of all jobs together, and waits for them.</summary>
    internal Task FinishWorkAsync(CancellationToken shutdownTimeout) =>
        Task.WhenAll(Stop().Select(group => group.FinishWorkAsync(shutdownTimeout)));

    /// <summary>Leaves all groups, also those that are joined later.</summary>
    internal Task LeaveAllAsync() => Task.WhenAll(Stop().Select(group => group.LeaveForShutdownAsync()));

    /// <summary>Exempts a member from <see cref="LeaveAllAsync"/>. Returns false if that has begun.</summary>
    internal bool TryKeepThroughShutdown(WorkerGroup group)
    {
        lock (gate) return !isStopped && groups.Remove(group);
    }

    private static void Validate(string group, int partitions = 0, string value = "")
    {
        ArgumentNullException.ThrowIfNull(group);
        ArgumentNullException.ThrowIfNull(value);
        if (WorkerStateMachine.FindProblem(group, partitions, value).Case is string problem) throw new ArgumentException(problem);
    }

    /// <summary>An observer has no log and no health check that could show a missing permission.</summary>
    private static void ThrowIfForbidden(Exception failure)
    {
        if (failure is RaftRequestException { Cause: RejectionCause.NotAllowed }) throw failure;
    }

    private IObservable<IReadOnlyList<TItem>> Observe<T, TItem>(
        RaftQuery<WorkerTable, string, T> query, string group, Func<T, IEnumerable<TItem>> getItems)
    {
        Validate(group);
        return services.Observe(query, group, ThrowIfForbidden)
            .Select(result => getItems(result).ToValueList())
            .DistinctUntilChanged()
            .Guard(failure => services.Logger.ObserverFailed(failure, nameof(RaftWorkers)));
    }

    private WorkerGroup[] Stop()
    {
        lock (gate)
        {
            isStopped = true;
            return [.. groups.OrderBy(group => group.Self.Id)];
        }
    }

    private void Forget(WorkerGroup group)
    {
        lock (gate) groups.Remove(group);
    }
}

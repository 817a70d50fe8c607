using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft.Coordination;

/// <summary>Counts the occurrences of jobs that end while a node leads, from its first collection on. Thread-safe.</summary>
/// <remarks>
/// The totals in the state belong to the cluster. If the leader reported them, a returning leader would add what its predecessor has
/// counted. If all nodes did, each replay after a restart would look like new occurrences.
/// </remarks>
internal sealed class OccurrenceCounter(StateMachineNode<WorkerTable> node)
{
    private readonly Lock gate = new();
    private Dictionary<(string Job, string Outcome), long> counts = [];

    /// <summary>The totals of the cluster at the last update; null if the node did not lead then.</summary>
    private Dictionary<(string Job, string Outcome), long>? totalsAsLeader;

    private bool isWatching;

    /// <summary>Returns a count for each outcome of each job, also if it is 0, and also at a follower.</summary>
    public IEnumerable<Measurement<long>> Measure()
    {
        if (node.Completion.IsCompleted) return [];
        if (!Interlocked.Exchange(ref isWatching, true)) UpdateAtEachChangeOfRole();

        return Update().Select(count => new Measurement<long>(
            count.Value, RaftMetrics.Tag(JobTelemetry.NameTag, count.Key.Job),
            RaftMetrics.Tag(JobTelemetry.OutcomeTag, count.Key.Outcome)));
    }

    private static Dictionary<(string Job, string Outcome), long> GetTotals(WorkerTable table) => (
        from job in table.Jobs.AsEnumerable()
        let totals = job.Value.Totals
        from total in new (string Outcome, long Count)[]
            { ("completed", totals.Completed), ("given_up", totals.GivenUp), ("skipped", totals.Skipped) }
        select ((JobState.GetName(job.Key), total.Outcome), total.Count)).ToDictionary();

    private void UpdateAtEachChangeOfRole() => node.Role
        .Select(role => node.Client.States.WithIndex().Where(applied => role != NodeRole.Leader || IsCurrentLeader(applied.Index)).Take(1))
        .Switch()
        .Subscribe(_ => Update(), onError: _ => { });

    /// <summary>A new leader may still be replaying its log.</summary>
    private bool IsCurrentLeader(LogIndex applied) => node.State.Role is Role.Leader leader && applied >= leader.TermStartIndex;

    private Dictionary<(string Job, string Outcome), long> Update()
    {
        lock (gate)
        {
            var (applied, table) = node.LatestState;
            var totals = GetTotals(table);
            counts = totals.ToDictionary(total => total.Key, total => counts.GetValueOrDefault(total.Key) + GetIncrease(total));
            totalsAsLeader = IsCurrentLeader(applied) ? totals : null;
            return counts;
        }
    }

    /// <remarks>A total falls if its job was removed and added again.</remarks>
    private long GetIncrease(KeyValuePair<(string Job, string Outcome), long> total) =>
        totalsAsLeader is null ? 0 : Math.Max(0, total.Value - totalsAsLeader.GetValueOrDefault(total.Key));
}

using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Coordination;

/// <summary>Reports the partitions that no worker serves.</summary>
internal static class WorkerMonitor
{
    /// <summary>The first and the last sample are 30 s apart. That is enough for a lease to expire, and a process to restart.</summary>
    private const int AlarmSamples = 16;

    private const int MaxNamedGroups = 3, MaxNamedPartitions = 5;

    /// <summary>Turns the samples of the state into the messages of the alarm.</summary>
    public static IObservable<string?> DescribeUnserved(IObservable<WorkerTable> tables) =>
        tables.Scan(Survey.Empty, (last, table) => last.Next(table)).Select(Describe);

    /// <summary>Counts the partitions of each group in each state. Only at the leader, so that a sum over the nodes is right.</summary>
    public static IEnumerable<Measurement<int>> Measure(StateMachineNode<WorkerTable> node) =>
        from entry in node.Completion.IsCompleted || node.State.Role is not Role.Leader ? [] : node.LatestState.State.Groups.AsEnumerable()
        let counts = entry.Value.GetPartitions().CountBy(partition => partition.State).ToDictionary()
        from state in Enum.GetValues<PartitionState>()
        select new Measurement<int>(
            counts.GetValueOrDefault(state), RaftMetrics.Tag("rxraft.workers.group", entry.Key),
            RaftMetrics.Tag("rxraft.workers.state", WorkerQueries.GetName(state)));

    /// <summary>These states end by themselves in a healthy system, so they must last before they raise the alarm.</summary>
    private static bool IsIdle(PartitionState state) => state is PartitionState.Unowned or PartitionState.Stuck;

    private static bool NeedsAlarm(PartitionRecord record) => record is { Failure.NeedsAlarm: true } or { HeldUntil: not null };

    private static string? Describe(Survey survey)
    {
        var groups = survey.Groups.Where(group => group.HasFailingWork || group.IdleSamples >= AlarmSamples).ToList();
        var more = groups.Count > MaxNamedGroups ? $". 'rxraft tables' shows {groups.Count - MaxNamedGroups} more such groups" : "";
        return groups is [] ? null : string.Join(". ", groups.Take(MaxNamedGroups).Select(group => Describe(survey.Table!, group))) + more;
    }

    private static string Describe(WorkerTable table, GroupSurvey survey)
    {
        var group = table.Groups[survey.Name];
        var problems = group.GetPartitions()
            .Select(one => (IsIdle(one.State) || group.ToleratedCheck is not null) && survey.IdleSamples >= AlarmSamples ? one
                : (one.Number, State: NeedsAlarm(group.GetRecord(one.Number)) ? PartitionState.Failing : default))
            .Where(one => one.State != PartitionState.Working)
            .GroupBy(one => one.State, one => one.Number)
            .Select(same => $"{ListNumbers(same)} ({DescribeCause(table, group, same.Key, group.GetRecord(same.First()))})");
        return $"In the group '{survey.Name}', these partitions are not served: {string.Join("; ", problems)}";
    }

    private static string ListNumbers(IEnumerable<int> numbers) => string.Join(", ", numbers.Take(MaxNamedPartitions))
        + (numbers.Count() > MaxNamedPartitions ? $" and {numbers.Count() - MaxNamedPartitions} more" : "");

    private static string DescribeCause(WorkerTable table, GroupState group, PartitionState state, PartitionRecord first)
    {
        if (first is { HeldUntil: not null } or { Assignment.IsOffer: true })
            return $"the work is in a crash-loop backoff after {CrashLoop.Error}: find out why its owners keep crashing";
        if (state == PartitionState.Unowned)
            return group.Members.Values.Select(member => member.FailedCheck).FirstOrDefault(name => name is not null) is { } check
                ? $"no owner, and the health check '{check}' is unhealthy: see the workers' logs"
                : group.IsChanging ? "no owner until all work under the old number of partitions has ended" : "no owner: start a worker";
        if (group.ToleratedCheck is { } failed)
            return $"the health check '{failed}' is unhealthy in all replicas, so the work stays where it is: see their logs";
        if (state == PartitionState.Failing)
            return TextFormat.Invariant(
                $"the work keeps failing since {first.Failure!.SinceDate:u}, last with {first.Failure.Error}: see the workers' logs");

        var process = table.Leases.Entries[table.GetLease(group.Members[first.Owner!.Value])].Process;
        return $"the work ignores its cancellation: restart {process}";
    }

    /// <param name="IdleSamples">In how many samples in a row the group has had partitions without a working execution.</param>
    private sealed record GroupSurvey(string Name, bool HasFailingWork, int IdleSamples);

    /// <param name="Groups">Only those with a problem.</param>
    private sealed record Survey(WorkerTable? Table, GroupSurvey[] Groups)
    {
        public static readonly Survey Empty = new(null, []);

        public Survey Next(WorkerTable table)
        {
            var before = Groups.ToDictionary(group => group.Name, group => group.IdleSamples);
            var names = table.Groups == Table?.Groups ? Groups.Select(group => group.Name) : table.Groups.Keys;
            var groups =
                from name in names
                let own = table.Groups[name]
                where own.NeedsOwners
                let isIdle = own.OwnedCount < own.Partitions || !own.Stuck.IsEmpty || own.ToleratedCheck is not null
                    || own.Records.Values.Any(record => record.Assignment is { IsOffer: true })
                let isFailing = own.Records.Values.Any(NeedsAlarm)
                where isIdle || isFailing
                select new GroupSurvey(name, isFailing, isIdle ? before.GetValueOrDefault(name) + 1 : 0);
            return new(table, [.. groups]);
        }
    }
}

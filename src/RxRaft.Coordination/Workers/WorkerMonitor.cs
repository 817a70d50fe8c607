using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Hosting;

/// <summary>Reports the partitions that no worker serves.</summary>
internal static class WorkerMonitor
{
    /// <summary>The first and the last sample are 30 s apart. That is enough for a failing partition to move and run again.</summary>
    private const int AlarmSamples = 16;

    private const int MaxNamedGroups = 3, MaxNamedPartitions = 5;

    /// <summary>Turns the samples of the state into the messages of the alarm.</summary>
    public static IObservable<string?> DescribeUnserved(IObservable<WorkerTable> tables) =>
        tables.Scan(Survey.Empty, (last, table) => last.Next(table)).Select(Describe);

    /// <summary>Counts the partitions of each group in each state. Only at the leader, so that a sum over the nodes is right.</summary>
    public static IEnumerable<Measurement<int>> Measure(RaftNode<WorkerTable, WorkerCommand, WorkerResult> node) =>
        from entry in node.Completion.IsCompleted || node.State.Role is not Role.Leader ? [] : node.LatestState.State.Groups.AsEnumerable()
        let counts = entry.Value.GetPartitions().CountBy(partition => partition.State).ToDictionary()
        from state in Enum.GetValues<PartitionState>()
        select new Measurement<int>(
            counts.GetValueOrDefault(state), RaftMetrics.Tag("rxraft.workers.group", entry.Key),
            RaftMetrics.Tag("rxraft.workers.state", WorkersPart.GetName(state)));

    private static bool IsUnserved(PartitionState state) => state is not (PartitionState.Working or PartitionState.Stopping);

    private static string? Describe(Survey survey)
    {
        var groups = survey.Streaks.Where(group => group.Samples >= AlarmSamples).Select(group => group.Name).ToList();
        var more = groups.Count > MaxNamedGroups ? $". 'rxraft parts' shows {groups.Count - MaxNamedGroups} more such groups" : "";
        return groups is [] ? null : string.Join(". ", groups.Take(MaxNamedGroups).Select(name => Describe(survey.Table!, name))) + more;
    }

    private static string Describe(WorkerTable table, string name)
    {
        var problems = table.Groups[name].GetPartitions().Where(one => IsUnserved(one.State)).GroupBy(one => one.State).Select(same =>
        {
            var numbers = string.Join(", ", same.Take(MaxNamedPartitions).Select(one => one.Number));
            var partitions = same.Count() > MaxNamedPartitions ? $"{numbers} and {same.Count() - MaxNamedPartitions} more" : numbers;
            return same.Key switch
            {
                PartitionState.Unowned => $"{partitions} (no owner: start a worker)",
                PartitionState.Failing => $"{partitions} (the work keeps failing: see the logs of the workers)",
                _ => $"{partitions} (the work ignores its cancellation: restart {table.Leases.Entries[same.First().Owner!.Value].Process})",
            };
        });
        return $"In the group '{name}', these partitions are not served: {string.Join("; ", problems)}";
    }

    /// <param name="Streaks">The groups with partitions that are not served, and in how many samples in a row that was so.</param>
    private sealed record Survey(WorkerTable? Table, (string Name, int Samples)[] Streaks)
    {
        public static readonly Survey Empty = new(null, []);

        public Survey Next(WorkerTable table)
        {
            var before = Streaks.ToDictionary();
            var names = table.Groups == Table?.Groups
                ? Streaks.Select(streak => streak.Name)
                : table.Groups.Where(group => group.Value.GetPartitions().Any(one => IsUnserved(one.State))).Select(group => group.Key);
            return new(table, [.. names.Select(name => (name, before.GetValueOrDefault(name) + 1))]);
        }
    }
}

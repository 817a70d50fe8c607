using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The history of one node, completed by the others: only a candidate knows why it campaigned, only a leader the lag.</summary>
/// <param name="Samples">Oldest first.</param>
/// <param name="Events">Newest first.</param>
internal sealed record ClusterHistory(IReadOnlyList<HistorySample> Samples, IReadOnlyList<ElectionEvent> Events)
{
    /// <param name="samples">Those of this node.</param>
    /// <param name="reports">Those of all nodes that have answered, including this one.</param>
    public static ClusterHistory Merge(IReadOnlyList<HistorySample> samples, IReadOnlyList<HistoryReport> reports) => new(
        // Samples are matched by their age, because the clocks of the nodes may differ.
        [.. samples.Select((sample, index) => sample with
        {
            FollowerLag = reports.Max(report => report.FollowerLags.ElementAtOrDefault(^(samples.Count - index))),
        })],
        [.. RemoveRepeatedWinners([.. reports.SelectMany(report => report.Events)]).OrderBy(item => item.At).Reverse()]);

    /// <summary>Names the leader of each term once. If that leader no longer answers, a follower's event is used.</summary>
    private static IEnumerable<ElectionEvent> RemoveRepeatedWinners(ElectionEvent[] events) =>
        events.Where(item => !item.NamesWinner).Concat(events.Where(item => item.NamesWinner)
            .OrderBy(item => (item.Kind != nameof(Reason.ElectionWon), item.At)).DistinctBy(item => item.Term));
}

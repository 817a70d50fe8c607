using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>The measurements of one interval at one node.</summary>
/// <param name="At">The end of the interval.</param>
/// <param name="Proposals">Null if none has completed; likewise for reads and for writes to the storage.</param>
/// <param name="FollowerLag">The committed entries that the slowest follower has not acknowledged. Only a leader knows it.</param>
/// <param name="Unapplied">The entries in the node's log that it has not applied.</param>
internal sealed record HistorySample(
    DateTimeOffset At, ulong Term, Latency? Proposals, Latency? Reads, Latency? Writes, long? FollowerLag, long Unapplied);

/// <summary>The rate, the median and the 99th percentile of the operations that have completed in an interval.</summary>
internal sealed record Latency(double PerSecond, TimeSpan P50, TimeSpan P99);

/// <summary>A reason that concerns leadership. Part of the JSON between nodes.</summary>
/// <param name="At">The first time, by the clock of that node.</param>
/// <param name="Kind">The name of the <see cref="Reason"/>.</param>
/// <param name="Text">The text of the latest reason.</param>
/// <param name="Count">How often the node had a reason of this kind in this term.</param>
internal sealed record ElectionEvent(DateTimeOffset At, ulong Node, ulong Term, string Kind, string Text, long Count = 1)
{
    /// <summary>Whether it says which node leads the term.</summary>
    internal bool NamesWinner => Kind is nameof(Reason.ElectionWon) or nameof(Reason.LeaderRecognised);
}

/// <summary>The part of a node's history that the dashboards of other nodes show. Part of the JSON between nodes.</summary>
/// <param name="FollowerLags">The <see cref="HistorySample.FollowerLag"/> of each sample, oldest first.</param>
internal sealed record HistoryReport(IReadOnlyList<ElectionEvent> Events, IReadOnlyList<long?> FollowerLags);

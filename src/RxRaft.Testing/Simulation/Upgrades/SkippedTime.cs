using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Puts both clocks of a state machine ahead of its cluster's, so that a month passes without a month of heartbeats.</summary>
/// <remarks>The offset depends only on the index of an entry. So all nodes, versions and replays give a command the same time.</remarks>
internal sealed class SkippedTime
{
    private readonly List<(LogIndex From, TimeSpan Offset)> skips = [(LogIndex.Zero, TimeSpan.Zero)];
    private LogIndex lastApplied;

    public TimeSpan Total => skips[^1].Offset;

    /// <summary>Adds a duration to the time of all entries that no node has applied yet.</summary>
    public void Skip(TimeSpan duration) =>
        skips.Add((lastApplied.Next, Total + TimeSpan.FromMilliseconds((long)Math.Ceiling(duration.TotalMilliseconds))));

    /// <summary>Returns the context with which the state machine applies an entry.</summary>
    public ApplyContext AddTo(ApplyContext context)
    {
        if (!context.IsLookahead) lastApplied = LogIndex.Max(lastApplied, context.Index);

        var offset = skips.FindLast(skip => skip.From <= context.Index).Offset;
        return context with { ElapsedTime = context.ElapsedTime + offset, WallClock = context.WallClock + offset };
    }

    /// <summary>Returns a timer of the state machine on the clocks of the cluster.</summary>
    public RaftTimer<TState> SubtractFrom<TState>(RaftTimer<TState> timer)
    {
        var shifted = default(RaftTimer<TState>);
        if (timer.AtElapsedTime is var (due, command))
            shifted = shifted.Or(new(due < TimeSpan.MinValue + Total ? due : due - Total, command));
        if (timer.AtWallClock is var (date, atDate))
            shifted = shifted.Or(new(date < DateTimeOffset.MinValue + Total ? date : date - Total, atDate));
        return shifted;
    }
}

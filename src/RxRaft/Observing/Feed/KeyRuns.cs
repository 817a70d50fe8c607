using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>Commands in consecutive entries of the log.</summary>
/// <param name="After">The entry before the first.</param>
internal readonly record struct CommandRun(LogPosition After, LogIndex Last);

/// <summary>The places in the window of all commands with one key. Not thread-safe.</summary>
/// <param name="knownAfter">It has all such commands after this index.</param>
internal sealed class KeyRuns(LogIndex knownAfter)
{
    private const int MaxRunsPerPage = 256;

    private static readonly Comparer<CommandRun> ByLast = Comparer<CommandRun>.Create((one, other) => one.Last.CompareTo(other.Last));

    private readonly List<CommandRun> runs = [];

    /// <summary>Adds the command that follows an entry.</summary>
    /// <param name="floor">See <see cref="Trim"/>.</param>
    public void Add(LogPosition before, LogIndex floor)
    {
        if (runs is [.., var last] && last.Last == before.Index)
        {
            runs[^1] = last with { Last = before.Index.Next };
            return;
        }

        if (runs.Count > 0 && runs[runs.Count / 2].Last <= floor) Trim(floor);
        runs.Add(new(before, before.Index.Next));
    }

    /// <summary>Forgets the runs up to an index, inclusive, because the window no longer has them.</summary>
    public void Trim(LogIndex floor)
    {
        var count = CountUpTo(floor);
        if (count == 0) return;

        knownAfter = runs[count - 1].Last;
        runs.RemoveRange(0, count);
        runs.TrimExcess();
    }

    /// <summary>Forgets all runs, because the entries up to an index were not indexed.</summary>
    public void Restart(LogIndex after)
    {
        runs.Clear();
        knownAfter = after;
    }

    /// <returns>The first runs after an entry; null if they are not known.</returns>
    public CommandRun[]? FindAfter(LogPosition entry)
    {
        if (entry.Index < knownAfter) return null;

        var first = CountUpTo(entry.Index);
        var found = CollectionsMarshal.AsSpan(runs).Slice(first, Math.Min(runs.Count - first, MaxRunsPerPage)).ToArray();
        if (found is [var begun, ..] && begun.After.Index < entry.Index) found[0] = begun with { After = entry };
        return found;
    }

    private int CountUpTo(LogIndex index)
    {
        var found = runs.BinarySearch(new(After: default, index), ByLast);
        return found < 0 ? ~found : found + 1;
    }
}

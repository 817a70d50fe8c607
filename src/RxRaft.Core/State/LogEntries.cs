using System.Collections;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>Consecutive entries of a log, in order. Immutable, and compared by its entries. The default value is empty.</summary>
/// <remarks>
/// Commands that were proposed together are stored without an object for each. So reading an entry may allocate it.
/// </remarks>
[CollectionBuilder(typeof(LogEntries), nameof(Create))]
[Experimental("RXRAFT001")]
public readonly struct LogEntries : IReadOnlyList<LogEntry>, IEquatable<LogEntries>
{
    private readonly Seq<EntryRun> runs;
    private readonly int firstRun;

    internal LogEntries(Seq<EntryRun> runs, int count) : this(runs, 0, runs.Count, count) { }

    private LogEntries(Seq<EntryRun> runs, int firstRun, int runCount, int count) =>
        (this.runs, this.firstRun, RunCount, Count) = (runs, firstRun, runCount, count);

    /// <summary>Copies entries with consecutive indexes.</summary>
    public static LogEntries Create(ReadOnlySpan<LogEntry> entries)
    {
        if (entries.IsEmpty) return default;

        var runs = new EntryRun[entries.Length];
        for (var i = 0; i < runs.Length; i++) runs[i] = new(entries[i]);
        return new(runs.AsSeq(), runs.Length);
    }

    /// <inheritdoc cref="Create"/>
    public static implicit operator LogEntries(Seq<LogEntry> entries) => Create(entries.ToArray());

    /// <summary>The number of entries.</summary>
    public int Count { get; }

    /// <summary>Whether there is no entry.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Returns an entry, counted from 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such entry.</exception>
    public LogEntry this[int index]
    {
        get
        {
            var (run, offset) = Locate(index);
            return GetRun(run)[offset];
        }
    }

    internal int RunCount { get; }

    /// <summary>The sum of <see cref="LogEntry.Size"/>.</summary>
    internal long Size
    {
        get
        {
            var size = 0L;
            for (var i = 0; i < RunCount; i++) size += GetRun(i).Size;
            return size;
        }
    }

    internal EntryRun GetRun(int number) => runs[firstRun + number];

    /// <summary>Returns the run that contains an entry, counted from 0.</summary>
    internal EntryRun FindRun(int index) => GetRun(Locate(index).Run);

    /// <summary>Returns some of the entries. They may keep the others in memory; see <see cref="Detach"/>.</summary>
    internal LogEntries Slice(int start, int count)
    {
        if (count == 0) return default;

        var (first, last) = (Locate(start), Locate(start + count - 1));
        var runCount = last.Run - first.Run + 1;
        if (first.Offset == 0 && last.Offset == GetRun(last.Run).Count - 1) return new(runs, firstRun + first.Run, runCount, count);

        var cut = new EntryRun[runCount];
        for (var i = 0; i < runCount; i++) cut[i] = GetRun(first.Run + i);
        cut[^1] = cut[^1].Slice(0, last.Offset + 1);
        cut[0] = cut[0].Slice(first.Offset, cut[0].Count - first.Offset);
        return new(cut.AsSeq(), count);
    }

    /// <summary>Returns the same entries without a reference to the runs around them.</summary>
    internal LogEntries Detach() => new(runs.CopyRange(firstRun, RunCount), Count);

    internal LogEntries Concat(LogEntries next) => new(
        next.RunCount == 1 ? Detach().runs.Add(next.GetRun(0)) : Detach().runs.ConcatStrict(next.Detach().runs), Count + next.Count);

    /// <inheritdoc/>
    public IEnumerator<LogEntry> GetEnumerator()
    {
        for (var i = 0; i < RunCount; i++)
        {
            var run = GetRun(i);
            for (var offset = 0; offset < run.Count; offset++) yield return run[offset];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(LogEntries other)
    {
        if (Count != other.Count) return false;

        for (var i = 0; i < Count; i++)
            if (this[i] != other[i]) return false;
        return true;
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is LogEntries other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => IsEmpty ? 0 : HashCode.Combine(Count, this[0]);

    /// <summary>Lists the first entries.</summary>
    public override string ToString() => toSeq(this).ToString();

    /// <summary>Whether the entries are equal.</summary>
    public static bool operator ==(LogEntries left, LogEntries right) => left.Equals(right);

    /// <summary>Whether the entries differ.</summary>
    public static bool operator !=(LogEntries left, LogEntries right) => !left.Equals(right);

    private (int Run, int Offset) Locate(int index)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
        if (RunCount == Count) return (index, 0);

        var target = GetRun(0).First.Index + index;
        var (low, high) = (Math.Max(0, RunCount - (Count - index)), Math.Min(index, RunCount - 1));     // no run is empty
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (GetRun(middle).First.Index <= target) low = middle; else high = middle - 1;
        }
        return (low, (int)(target.Value - GetRun(low).First.Index.Value));
    }
}

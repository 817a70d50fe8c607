using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>Takes the place of <c>ChangedBy</c> for a state with tables: it compares what a query has read with what has changed.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="members">The fields of the state that the query can read; null for all.</param>
internal sealed class TableKeys(FieldInfo[]? members)
{
    /// <summary>Tables in more deeply nested records count as other data.</summary>
    private const int MaxDepth = 8;

    private readonly TableReads reads = new();
    private readonly Dictionary<LiveResult, KeyInterval[]> intervals = [];

    /// <summary>The indexes that the query has ever read. To find the changes of one, rows must be deserialized.</summary>
    private readonly System.Collections.Generic.HashSet<ulong> readIndexes = [];

    /// <summary>Begins to note the reads of this thread.</summary>
    public void BeginReads() => TableReads.Current = reads;

    /// <summary>Returns the keys that were read since <see cref="BeginReads"/>. An interval is kept, and gives its prefix.</summary>
    public ChangeKey[] EndReads(LiveResult result)
    {
        TableReads.Current = null;
        result.ReadsTables = reads.Points.Count + reads.Intervals.Count > 0;
        if (reads.Intervals is []) intervals.Remove(result);
        else intervals[result] = [.. reads.Intervals];

        readIndexes.UnionWith(reads.Spaces);
        ChangeKey[] keys = [.. ChangeKey.From(reads.Points.Union(reads.Intervals.Select(interval => interval.GetPrefixHash())))];
        reads.Clear();
        return keys;
    }

    public void Remove(LiveResult result) => intervals.Remove(result);

    /// <summary>Returns the results that have read a key that differs between two states, or an interval with such a key.</summary>
    /// <param name="findResults">Returns the results for which <see cref="EndReads"/> has returned one of some keys.</param>
    /// <returns>Null if anything else differs that the query can read, or more rows than a limit.</returns>
    public IEnumerable<LiveResult>? FindChanged(
        object? before, object? after, int maxRows, Func<IEnumerable<ChangeKey>, IEnumerable<LiveResult>> findResults)
    {
        var changes = new Changes(readIndexes) { RemainingRows = maxRows };
        var isKnown = members is null || before is null || before is ITable || before.GetType() != after?.GetType()
            ? changes.TryAdd(before, after, depth: 0)
            : members.All(member => changes.TryAdd(member.GetValue(before), member.GetValue(after), depth: 1));
        if (!isKnown) return null;

        var ofPoints = findResults(ChangeKey.From(changes.Points));
        if (intervals.Count == 0) return ofPoints;

        foreach (var keys in changes.KeysBySpace.Values) keys.Sort(ByteOrder.Instance);
        var prefixes = changes.KeysBySpace.SelectMany(space => space.Value.SelectMany(key => KeyInterval.GetPrefixHashes(space.Key, key)));
        var candidates = findResults(ChangeKey.From(prefixes));
        return ofPoints.Concat(candidates.Where(result => intervals.GetValueOrDefault(result, []).Any(changes.Overlap)));
    }

    private sealed class Changes(IReadOnlySet<ulong> readIndexes)
    {
        public int RemainingRows { get; set; }

        public List<ulong> Points { get; } = [];

        public Dictionary<ulong, List<byte[]>> KeysBySpace { get; } = [];

        public bool Overlap(KeyInterval interval) => KeysBySpace.TryGetValue(interval.Space, out var keys) && interval.ContainsAny(keys);

        /// <remarks>It reads all fields, because a cache may hold what another query has computed from a table.</remarks>
        public bool TryAdd(object? before, object? after, int depth)
        {
            if (SameValue.IsSameState(before, after)) return true;
            if (before is null || before.GetType() != after?.GetType()) return false;
            if (before is ITable table) return TryAddRows(table, (ITable)after);

            var type = before.GetType();
            var fields = depth < MaxDepth && before is not IEnumerable ? SameValue.FindFields(type) : null;
            return fields is not null && TableTypes.MayContainTable(type)
                && fields.All(field => TryAdd(field.GetValue(before), field.GetValue(after), depth + 1));
        }

        private bool TryAddRows(ITable before, ITable after)
        {
            var space = TableReads.GetSpace(after, TableReads.NoIndex);
            var indexes = after.Indexes.Select((index, position) => (Index: index, Space: TableReads.GetSpace(after, position)))
                .Where(index => readIndexes.Contains(index.Space)).ToList();
            Points.Add(space);
            foreach (var difference in PageDifference.FindAll(before.Rows, after.Rows))
            {
                if (--RemainingRows < 0) return false;

                Add(space, difference.Key.Span, difference.Key.ToArray());
                if (indexes is []) continue;

                if (difference.Before is { } oldEntry) AddValues(indexes, oldEntry, before.ReadRow(oldEntry.Value.Span));
                if (difference.After is { } newEntry) AddValues(indexes, newEntry, after.ReadRow(newEntry.Value.Span));
            }

            return true;
        }

        private void AddValues(List<(DeclaredIndex Index, ulong Space)> indexes, PageEntry entry, object? row)
        {
            foreach (var (index, space) in indexes)
                foreach (var value in index.GetValuesIfAny(row)) Add(space, value, DeclaredIndex.CreateEntry(value, entry.Key.Span));
        }

        private void Add(ulong space, ReadOnlySpan<byte> point, byte[] key)
        {
            Points.Add(TableReads.GetPoint(space, point));
            (KeysBySpace.GetValueOrDefault(space) ?? (KeysBySpace[space] = [])).Add(key);
        }
    }
}

using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Compares and describes the states of nodes, field by field.</summary>
internal static class NodeStateComparison
{
    private const string MissingValue = "-";

    private static readonly (string Path, string Text)[] NoFields = [];

    /// <summary>Returns the fields that differ, in the order of the fields in a state.</summary>
    public static Seq<FieldDifference> FindDifferences(NodeState first, NodeState second) => FindDifferences(first, second, int.MaxValue);

    /// <summary>Returns the fields that differ, with a limit that keeps the comparison of long logs fast.</summary>
    /// <param name="first">One state.</param>
    /// <param name="second">The other state.</param>
    /// <param name="maxEntries">Of the log entries that differ, only so many of each state are included: the latest ones.</param>
    public static Seq<FieldDifference> FindDifferences(NodeState first, NodeState second, int maxEntries)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        var indexes = FindDifferentEntries(first.Log, second.Log).Take(maxEntries)
            .Union(FindDifferentEntries(second.Log, first.Log).Take(maxEntries)).Order().ToArray();
        var (firstFields, secondFields) = (GetFields(first, indexes).ToArray(), GetFields(second, indexes).ToArray());
        var firstByPath  = firstFields.ToDictionary(field => field.Path, field => field.Text);
        var secondByPath = secondFields.ToDictionary(field => field.Path, field => field.Text);
        return toSeq(firstFields.Select(field => field.Path).Union(secondFields.Select(field => field.Path))
            .Select(path => new FieldDifference(
                path, firstByPath.GetValueOrDefault(path, MissingValue), secondByPath.GetValueOrDefault(path, MissingValue)))
            .Where(field => field.First != field.Second).ToArray());
    }

    /// <summary>Returns a line for every field of a state, including the entries of its log.</summary>
    public static Seq<string> DescribeFields(NodeState state) => DescribeFields(state, includeEntries: true);

    /// <summary>Returns a line such as <c>CommitIndex: #3</c> for every field of a state, with or without the entries of its log.</summary>
    public static Seq<string> DescribeFields(NodeState state, bool includeEntries)
    {
        ArgumentNullException.ThrowIfNull(state);
        var indexes = includeEntries ? state.Log.EntriesAfter(state.Log.Base.Index).Select(entry => entry.Index).ToArray() : [];
        return toSeq(GetFields(state, indexes).Select(field => $"{field.Path}: {field.Text}").ToArray());
    }

    /// <summary>Returns whether two states are equal, including all entries of their logs.</summary>
    internal static bool AreEqual(NodeState first, NodeState second) =>
        JournalStateEncoding.ComputeChecksum(first) == JournalStateEncoding.ComputeChecksum(second)
        && JournalStateEncoding.ComputeDigest(first, first.Log.Base.Index)
            == JournalStateEncoding.ComputeDigest(second, second.Log.Base.Index);

    /// <summary>Returns the indexes of the entries that another log does not have, the latest first.</summary>
    private static IEnumerable<LogIndex> FindDifferentEntries(RaftLog log, RaftLog other)
    {
        if (ReferenceEquals(log, other)) yield break;

        for (var index = log.LastIndex; index > log.Base.Index; index = new(index.Value - 1))
            if (!HasEntry(other, index) || log[index] != other[index]) yield return index;
    }

    private static bool HasEntry(RaftLog log, LogIndex index) => index > log.Base.Index && index <= log.LastIndex;

    private static IEnumerable<(string Path, string Text)> GetFields(NodeState state, LogIndex[] entryIndexes) =>
        TreeCodec.For(typeof(NodeState)).GetParts(state)!.SelectMany(part => part.Value is RaftLog log
            ? GetFields(part.Name, part.Type, log).Concat(entryIndexes.Where(index => HasEntry(log, index))
                .SelectMany(index => GetFields($"{part.Name}[{index}]", typeof(LogEntry), log[index])))
            : GetFields(part.Name, part.Type, part.Value));

    private static IEnumerable<(string Path, string Text)> GetFields(string path, Type type, object? value)
    {
        if (value is null) return [(path, "none")];
        if (value is ClusterConfiguration or NodeIds or LogPosition or RequestId
            || TreeCodec.For(type).GetParts(value) is not { } parts)
            return [(path, FormatValue(value))];

        var allParts = parts.ToArray();
        var caseName = value.GetType().Name;                // of a union, such as Leader
        var ownField = type.IsAbstract ? [(path, caseName)] : allParts.Length == 0 ? [(path, "none")] : NoFields;
        var partPath = type.IsAbstract && path.Length > 0 ? $"{path}.{caseName}" : path;
        return ownField.Concat(allParts.SelectMany(part => GetFields(JoinPath(partPath, part.Name), part.Type, part.Value)));
    }

    private static string JoinPath(string path, string name) =>
        path.Length == 0 ? name : name.StartsWith('[') ? path + name : $"{path}.{name}";

    private static string FormatValue(object value) => value switch
    {
        TimeSpan span => TextFormat.Milliseconds(span),
        ReadOnlyMemory<byte> bytes => TextFormat.Invariant($"{bytes.Length} bytes"),
        NodeIds nodes => TextFormat.Nodes(nodes),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };
}

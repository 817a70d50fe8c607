using System.Collections;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace RxRaft.Testing;

/// <summary>Compares and describes the states of nodes, field by field.</summary>
internal static class NodeStateComparison
{
    private const string MissingValue = "-";

    private static readonly string[] LogProperties =
        [nameof(RaftLog.Snapshot), nameof(RaftLog.Base), nameof(RaftLog.Last), nameof(RaftLog.Size), nameof(RaftLog.Configuration)];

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
        GetParts(state)!.SelectMany(part => part.Value is RaftLog log
            ? GetFields(part.Name, part.Type, log).Concat(entryIndexes.Where(index => HasEntry(log, index))
                .SelectMany(index => GetFields($"{part.Name}[{index}]", typeof(LogEntry), log[index])))
            : GetFields(part.Name, part.Type, part.Value));

    private static IEnumerable<(string Path, string Text)> GetFields(string path, Type type, object? value)
    {
        if (value is null) return [(path, "none")];
        if (value is ClusterConfiguration or LogPosition or RequestId || GetParts(value) is not { } parts)
            return [(path, FormatValue(value))];

        var allParts = parts.ToArray();
        var caseName = value.GetType().Name;                // of a union, such as Leader
        var ownField = type.IsAbstract ? [(path, caseName)] : allParts.Length == 0 ? [(path, "none")] : NoFields;
        var partPath = type.IsAbstract && path.Length > 0 ? $"{path}.{caseName}" : path;
        return ownField.Concat(allParts.SelectMany(part => GetFields(JoinPath(partPath, part.Name), part.Type, part.Value)));
    }

    /// <summary>Returns the named parts of a value; null for a value that is shown as a whole, such as a number or a set.</summary>
    private static IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value)
    {
        var type = value.GetType();
        var arguments = type.GenericTypeArguments;
        if (value is RaftLog log) return GetProperties(log, LogProperties.Select(name => type.GetProperty(name)!));
        if (value is IOptional option) return option.MatchUntypedUnsafe(item => GetParts(item), () => null);
        if (value is ITuple tuple) return arguments.Select((itemType, i) => (TextFormat.Invariant($"{i + 1}"), itemType, tuple[i]));
        if (ValueShape.IsOneOf(type, typeof(Seq<>)))
            return ((IEnumerable)value).Cast<object?>().Select((item, i) => (TextFormat.Invariant($"[{i}]"), arguments[0], item));
        if (ValueShape.IsOneOf(type, typeof(Map<,,>)))
            return ((IEnumerable)value).Cast<ITuple>().Select(pair => ($"[{pair[0]}]", arguments[2], pair[1]));
        if (value is IEnumerable or Enum || type.Assembly != typeof(NodeState).Assembly) return null;

        var stored = type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(property => property.CanWrite && (property.GetMethod!.IsPublic || property.IsDefined(typeof(JsonIncludeAttribute))))
            .ToArray();
        return type.IsValueType && stored.Length == 1 ? null : GetProperties(value, stored);
    }

    private static IEnumerable<(string Name, Type Type, object? Value)> GetProperties(object value, IEnumerable<PropertyInfo> properties) =>
        properties.Select(property => (property.Name, property.PropertyType, property.GetValue(value)));

    private static string JoinPath(string path, string name) =>
        path.Length == 0 ? name : name.StartsWith('[') ? path + name : $"{path}.{name}";

    private static string FormatValue(object value) => value switch
    {
        TimeSpan span when span == TimeSpan.MaxValue => "infinite",
        TimeSpan span => TextFormat.Milliseconds(span),
        ReadOnlyMemory<byte> bytes => TextFormat.Invariant($"{bytes.Length} bytes"),
        NodeIds nodes => TextFormat.Nodes(nodes),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };
}

using System.Collections.Generic;
using System.IO;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Writes a log without its entries, which are too many for trees.</summary>
internal sealed class LogCodec : TreeCodec
{
    /// <summary>Adds the entries to a log that was read without them.</summary>
    public static RaftLog WithEntries(RaftLog log, LogEntries entries) =>
        BeforeEntries(log).Append(entries).WithSnapshot(log.Snapshot, log.Base);

    /// <summary>Returns a log that was read without entries in a form to which they can be appended: its snapshot is at its base.</summary>
    public static RaftLog BeforeEntries(RaftLog log) =>
        RaftLog.FromSnapshot(log.Snapshot with { LastIncluded = log.Base }, log.Base, log.Size);

    public override Tree Write(object? value)
    {
        var log = (RaftLog)value!;
        return new()
        {
            Names = { "Snapshot", "Base", "Size" },
            Items = { Write(log.Snapshot), Write(log.Base), Write(log.GetSizeUpTo(log.Base.Index)) },
        };
    }

    public override object? Read(Tree tree) =>
        tree.Items.Count == 3
            ? RaftLog.FromSnapshot(
                Read<Snapshot>(tree.Items[0]), Read<LogPosition>(tree.Items[1]), Read<long>(tree.Items[2]))
            : throw new InvalidDataException($"a log with {tree.Items.Count} fields instead of 3");

    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value)
    {
        var log = (RaftLog)value;
        yield return ("Snapshot", typeof(Snapshot), log.Snapshot);
        yield return ("Base", typeof(LogPosition), log.Base);
        yield return ("Last", typeof(LogPosition), log.Last);
        yield return ("Size", typeof(long), log.Size);
        yield return ("Configuration", typeof(ClusterConfiguration), log.Configuration);
    }
}

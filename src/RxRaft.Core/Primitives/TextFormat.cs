using System.Collections.Generic;
using System.Globalization;

namespace RxRaft.Protocol;

/// <summary>Formats values as text. The result does not depend on the culture, so transcripts are equal everywhere.</summary>
internal static class TextFormat
{
    public static string Milliseconds(TimeSpan duration) =>
        duration.TotalMilliseconds.ToString("0.0##", CultureInfo.InvariantCulture) + " ms";

    /// <summary>For example "1.5 MiB".</summary>
    public static string Bytes(long bytes) =>
        bytes < 1 << 10 ? Invariant($"{bytes} B")
        : bytes < 1 << 20 ? Invariant($"{bytes / 1024.0:0.#} KiB")
        : Invariant($"{bytes / 1048576.0:0.#} MiB");

    public static string Invariant(FormattableString text) => FormattableString.Invariant(text);

    /// <summary>For example "S1 S3 S5", or "none".</summary>
    public static string Nodes(IReadOnlyList<NodeId> nodes) => Nodes(toSeq(nodes));

    /// <summary>The same for a set.</summary>
    public static string Nodes(NodeIds nodes) => nodes.IsEmpty ? "none" : string.Join(' ', nodes);

    /// <summary>For example "S1 S3 S5", or "none".</summary>
    public static string Nodes(Seq<NodeId> nodes) => nodes.IsEmpty ? "none" : string.Join(' ', nodes);

    public static string Node(Option<NodeId> node) => node.Match(id => id.ToString(), () => "none");

    /// <summary>For example "1 entry" or "2 entries".</summary>
    public static string EntryCount(ulong count) => count == 1 ? "1 entry" : Invariant($"{count} entries");
}

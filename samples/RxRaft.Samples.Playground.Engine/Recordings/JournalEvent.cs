using LanguageExt;

namespace RxRaft.Samples.Playground;

/// <summary>An event in a <see cref="ClusterJournal"/> that is not a step.</summary>
/// <param name="Kind">What has happened.</param>
/// <param name="Offset">The offset of its record in the file, in bytes. Offsets give the order of all steps and events.</param>
/// <param name="At">The simulated time.</param>
/// <param name="Node">The node, if the event is about one.</param>
/// <param name="Text">A description, such as <c>Crashed</c>.</param>
/// <param name="CutLinks">For <see cref="JournalEventKind.LinksChanged"/>: all directions that are cut from now on.</param>
internal sealed record JournalEvent(
    JournalEventKind Kind, int Offset, TimeSpan At, NodeId? Node, string Text, Seq<(NodeId From, NodeId To)> CutLinks);

/// <summary>The kind of a <see cref="JournalEvent"/>. The numbers are those of journal.proto.</summary>
internal enum JournalEventKind
{
    /// <summary>A kind that this version does not know.</summary>
    Unknown = 0,

    /// <summary>A node has crashed or halted.</summary>
    Stopped = 1,

    /// <summary>The process of a node is paused.</summary>
    Paused = 2,

    /// <summary>The pause of a node has ended.</summary>
    Resumed = 3,

    /// <summary>Links were cut or restored.</summary>
    LinksChanged = 4,

    /// <summary>A check has found the <see cref="JournalIndex.Failure"/>.</summary>
    Failed = 5,
}

namespace RxRaft.Links;

/// <summary>The peers of a transport, and the rules for the temporary ones.</summary>
/// <remarks>
/// A node that is neither a member nor configured is a temporary peer: it may want to join, or be a leader that this node has not
/// heard of. So is a removed member. It gets answers while it keeps its own connection open.
/// </remarks>
/// <param name="Grace">For how long a new temporary peer keeps its slot, and one without a connection is kept.</param>
internal sealed record PeerRoster(TimeSpan Grace)
{
    /// <summary>Each costs a thread and a send queue.</summary>
    public const int MaxTemporaryPeers = 16;

    /// <summary>Oldest first.</summary>
    private Seq<Entry> Entries { get; init; }

    public PeerRoster Add(NodeId node, MonotonicTime now) => this with { Entries = Entries.Add(new(node, now, now)) };

    public PeerRoster Remove(NodeId node) => this with { Entries = Entries.Keep(entry => entry.Node != node) };

    /// <summary>Whether a new peer gets a slot, if necessary that of <see cref="FindToEvict"/>.</summary>
    public bool HasRoomFor(NodeId node, Func<NodeId, bool> isPermanent, MonotonicTime now) =>
        FindOldestIfFull(node, isPermanent).ForAll(oldest => now - oldest.AddedAt >= Grace);

    public Option<NodeId> FindToEvict(NodeId node, Func<NodeId, bool> isPermanent) =>
        FindOldestIfFull(node, isPermanent).Map(oldest => oldest.Node);

    public PeerRoster MarkNeeded(Func<NodeId, bool> isNeeded, MonotonicTime now) =>
        this with { Entries = Entries.Update(entry => isNeeded(entry.Node), entry => entry with { NeededAt = now }) };

    public Seq<NodeId> FindUnneeded(MonotonicTime now) =>
        Entries.Filter(entry => now - entry.NeededAt > Grace).Map(entry => entry.Node).Strict();

    private Option<Entry> FindOldestIfFull(NodeId node, Func<NodeId, bool> isPermanent)
    {
        var temporary = Entries.Keep(entry => !isPermanent(entry.Node));
        return isPermanent(node) || temporary.Count < MaxTemporaryPeers ? None : temporary.Head;
    }

    private sealed record Entry(NodeId Node, MonotonicTime AddedAt, MonotonicTime NeededAt);
}

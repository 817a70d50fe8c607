using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>An action that a node requests from its runtime.</summary>
/// <remarks>
/// Effects are performed one at a time and in order, with these exceptions: an effect with <see cref="CanPrecedePersist"/>
/// or <see cref="DependsOnlyOnCommit"/> does not wait for earlier writes, one with <see cref="DependsOnlyOnTerm"/> waits only for
/// some, and waiting writes are merged into one. The state machine has its own queue, so a slow state machine does not delay the node.
/// </remarks>
[Experimental("RXRAFT001")]
public closed record Effect
{
    /// <summary>Whether the effect may start before earlier writes are durable.</summary>
    /// <remarks>§10.2.1: a leader may send entries to its followers while its own storage writes them.</remarks>
    public bool CanPrecedePersist => this is Send { Message: RaftMessage.AppendEntries } or SendSnapshotChunk;

    /// <summary>
    /// Whether the effect says nothing about the node's log or vote. It may then start before earlier writes are durable, unless one of
    /// them changes the term, the <see cref="NodeMetadata.Info"/> or the <see cref="NodeMetadata.PromisedTimeout"/>.
    /// </summary>
    /// <remarks>So leases, reads, transfers and the comparison of clocks do not time out behind a slow disk.</remarks>
    public bool DependsOnlyOnTerm => this is Send
    {
        Message: RaftMessage.AppendEntriesReply { Result: AppendResult.Received } or RaftMessage.TimeoutNow
            or RaftMessage.ReadIndex or RaftMessage.ReadIndexReply or RaftMessage.ReadClock or RaftMessage.ReadClockReply
            or RaftMessage.CompareResults or RaftMessage.CompareResultsReply,
    };

    /// <summary>
    /// Whether the effect needs only committed entries. It may then start before earlier writes are durable, because a
    /// quorum already stores the entries. It never overtakes another effect for the state machine.
    /// </summary>
    /// <remarks>
    /// §10.2.1: a leader may commit an entry before its own storage has it. <see cref="TakeSnapshot"/> is excluded: it must
    /// wait for the write that installs the previous snapshot.
    /// </remarks>
    public bool DependsOnlyOnCommit => this is Apply or ServeReads or ReadResults or ReleaseResults or DiscardResults or ExpectResults;

    /// <summary>
    /// Makes term, vote, snapshot and log durable in one atomic write. Later effects that depend on writes start only
    /// after it. Completes with <see cref="Input.Persisted"/>.
    /// </summary>
    /// <param name="CurrentTerm">The node's current term.</param>
    /// <param name="VotedFor">The node's vote in that term.</param>
    /// <param name="Snapshot">If set, replaces the stored snapshot. Its data is already in storage.</param>
    /// <param name="Base">
    /// Used only with a snapshot: entries up to and including this position are deleted. All entries are deleted if the
    /// stored log does not contain this position.
    /// </param>
    /// <param name="LastKeptIndex">Inclusive: stored entries after this index are deleted.</param>
    /// <param name="Entries">Consecutive entries, starting directly after <paramref name="LastKeptIndex"/>.</param>
    /// <param name="LastLog">Position of the last entry after the write.</param>
    /// <remarks>§3.8. <see cref="Raft.Step"/> derives this effect from the change of state.</remarks>
    public sealed record Persist(
        Term CurrentTerm, Option<NodeId> VotedFor, Option<Snapshot> Snapshot, LogPosition Base, LogIndex LastKeptIndex,
        LogEntries Entries, LogPosition LastLog) : Effect
    {
        /// <summary>Replaces the stored <see cref="PersistentState.Metadata"/>; null if that stays as it is.</summary>
        public NodeMetadata? Metadata { get; init; }

        /// <summary>Whether this write can be merged into the write before it.</summary>
        public bool CanBeMerged => Snapshot.IsNone;

        /// <summary>Combines this write and the next one into one atomic write.</summary>
        /// <param name="next">The following write; its <see cref="CanBeMerged"/> must be true.</param>
        /// <remarks>§10.2.1: group commit. Effects that depend on this write wait for the combined one.</remarks>
        public Persist MergeWith(Persist next)
        {
            Require(next.CanBeMerged, "a write that installs a snapshot cannot be merged into an earlier write");

            var keptCount = (long)next.LastKeptIndex.Value - (long)LastKeptIndex.Value;     // of this write's entries
            return next with
            {
                Snapshot = Snapshot,
                Metadata = next.Metadata ?? Metadata,
                Base = Snapshot.IsSome ? Base : next.Base,
                LastKeptIndex = LogIndex.Min(LastKeptIndex, next.LastKeptIndex),
                Entries = keptCount <= 0
                    ? next.Entries
                    : Entries.Slice(0, (int)keptCount).Concat(next.Entries),
            };
        }
    }

    /// <summary>Sends a message. It may be lost, delayed, duplicated or reordered.</summary>
    /// <param name="To">The receiver.</param>
    /// <param name="Message">The message.</param>
    public sealed record Send(NodeId To, RaftMessage Message) : Effect;

    /// <summary>Sends a chunk of the stored snapshot as a <see cref="RaftMessage.InstallSnapshot"/>.</summary>
    /// <param name="To">The receiver.</param>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Round">Echoed by the reply.</param>
    /// <param name="Snapshot">The snapshot to read. If a newer one has replaced it, nothing is sent.</param>
    /// <param name="Offset">Offset of the first byte.</param>
    /// <param name="Length">Length in bytes; 0 only for an empty snapshot.</param>
    /// <remarks>§5.1.</remarks>
    public sealed record SendSnapshotChunk(
        NodeId To, Term Term, Round Round, Snapshot Snapshot, long Offset, int Length) : Effect
    {
        /// <summary>The <see cref="RaftMessage.Sender"/> of the message.</summary>
        public NodeInfo Sender { get; init; } = NodeInfo.None;

        /// <summary>Creates the message from the bytes that were read.</summary>
        public RaftMessage.InstallSnapshot ToMessage(ReadOnlyMemory<byte> data) =>
            new(Term, Round, Snapshot, Offset, data) { Sender = Sender };
    }

    /// <summary>Appends a chunk received from the leader to an incoming snapshot.</summary>
    /// <param name="Snapshot">The incoming snapshot. A chunk with offset 0 starts it again from the beginning.</param>
    /// <param name="Offset">Offset of the first byte, which is the number of bytes stored so far.</param>
    /// <param name="Data">The data; empty only if the snapshot is empty.</param>
    /// <remarks>§5.1. Durable at the latest with the <see cref="Persist"/> that installs the snapshot.</remarks>
    public sealed record WriteSnapshotChunk(Snapshot Snapshot, long Offset, ReadOnlyMemory<byte> Data) : Effect
    {
        /// <summary>
        /// Whether the node needs an <see cref="Input.SnapshotChunkEnded"/> even if the write succeeds: for the last chunk, after
        /// the storage has reported its <see cref="DiskSpace"/>.
        /// </summary>
        public bool IsAwaited { get; init; }
    }

    /// <summary>
    /// Applies committed entries to the state machine, which also completes the local client requests among them.
    /// Completes with <see cref="Input.Applied"/>.
    /// </summary>
    /// <param name="Entries">Consecutive entries, directly after those applied or restored before.</param>
    /// <remarks>§3.5. <see cref="Raft.Step"/> derives this effect from the commit index.</remarks>
    public sealed record Apply(LogEntries Entries) : Effect
    {
        /// <summary>Whether the results wait for a quorum, because builds differ: see <see cref="Input.ResultsHeld"/>.</summary>
        public bool HoldsResults { get; init; }
    }

    /// <summary>Looks up the node's own digests for the results of a peer. Completes with <see cref="Input.ResultsRead"/>.</summary>
    /// <param name="Peer">The node that has asked. Its earlier request is dropped.</param>
    /// <param name="Results">The peer's digests. The state machine waits until it has applied their entries.</param>
    public sealed record ReadResults(NodeId Peer, IReadOnlyList<ResultDigest> Results) : Effect;

    /// <summary>Reads the last stored digests of results. Completes with <see cref="Input.StoredResultsRead"/>, if there are any.</summary>
    /// <param name="Peer">The node that will get them.</param>
    /// <param name="Cluster">The cluster to which they must belong.</param>
    /// <param name="LastIndex">The end of the node's log. After a crash, the digests may reach a little further.</param>
    public sealed record ReadStoredResults(NodeId Peer, ClusterIdentity Cluster, LogIndex LastIndex) : Effect;

    /// <summary>Lets the replay also compare the results that a peer has stored.</summary>
    /// <param name="Build">The build that has computed them.</param>
    /// <param name="Results">Their digests.</param>
    public sealed record ExpectResults(uint Build, IReadOnlyList<ResultDigest> Results) : Effect;

    /// <summary>Gives the results of the last <see cref="Input.ResultsHeld"/> to their clients, except for some.</summary>
    /// <param name="Unconfirmed">The entries whose result too few voters know. Their clients try again.</param>
    /// <param name="Contradicted">The entries with another result at a voter. Their clients wait for the comparison of states.</param>
    public sealed record ReleaseResults(IReadOnlyList<LogIndex> Unconfirmed, IReadOnlyList<LogIndex> Contradicted) : Effect;

    /// <summary>Tells the clients of contradicted results that their commands were applied, and that the results are lost.</summary>
    /// <param name="LastIndex">Inclusive: the entry after which a quorum has the same state.</param>
    public sealed record DiscardResults(LogIndex LastIndex) : Effect;

    /// <summary>
    /// Serves linearizable reads from the state machine. By then it has applied everything that was committed when the
    /// reads were requested.
    /// </summary>
    /// <param name="Requests">Local read requests, in the order received.</param>
    /// <remarks>§6.4.</remarks>
    public sealed record ServeReads(Seq<RequestId> Requests) : Effect;

    /// <summary>
    /// Takes a snapshot of the state machine, as it is when the effect reaches the head of the state machine's queue,
    /// and stores it without blocking that queue. Completes with <see cref="Input.SnapshotTaken"/> or
    /// <see cref="Input.SnapshotFailed"/>.
    /// </summary>
    /// <param name="LastIncluded">Position of the last applied entry.</param>
    /// <param name="Configuration">The configuration in force at that position.</param>
    /// <remarks>§5.1.</remarks>
    public sealed record TakeSnapshot(LogPosition LastIncluded, ClusterConfiguration Configuration) : Effect;

    /// <summary>
    /// Restores the state machine from a stored snapshot. Completes with <see cref="Input.Applied"/>.
    /// </summary>
    /// <remarks>§5.1. <see cref="Raft.Step"/> derives this effect.</remarks>
    public sealed record RestoreSnapshot(Snapshot Snapshot) : Effect;

    /// <summary>Stops the state machine, because its state is wrong. Completes with <see cref="Input.ApplyStopped"/>.</summary>
    /// <param name="Problem">What is wrong and what to do, in English.</param>
    public sealed record StopApplying(string Problem) : Effect;

    /// <summary>Completes a client request. Ignored if the request was not made at this node.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Outcome">Its outcome.</param>
    public sealed record Answer(RequestId Request, RequestOutcome Outcome) : Effect;
}

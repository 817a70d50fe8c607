using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Safety properties of the whole cluster, checked on every step of every node and on every sent message.</summary>
/// <remarks>
/// The properties of Figure 3.2, under the names of the paper, and the rules that elections and leases depend on.
/// </remarks>
internal sealed class ClusterProperties(IClusterView cluster)
{
    /// <summary>The end of the name of the property that a node violates when it halts.</summary>
    public const string OwnInvariant = "own invariant";

    private Map<Ascending<Term>, Term, NodeId> leaders;
    private Term lastTakeover;          // the latest term whose leader has stopped waiting for old leases, or never had to
    private Term lastCommitTerm;        // the latest term whose leader has committed entries
    private Map<Ascending<(NodeId, Term)>, (NodeId, Term), NodeId> votes;
    private Set<Ascending<(NodeId, Term)>, (NodeId, Term)> candidates;
    private readonly Dictionary<NodeId, NodeInfo> lastSenders = [];
    private readonly Dictionary<LogPosition, (LogPosition Previous, Payload Payload)> entries = [];
    private readonly Dictionary<LogIndex, LogPosition> committed = [];
    private readonly Dictionary<Term, LogPosition> lastCommitted = [];      // by the term of the node that committed it

    /// <summary>The first violation. Nothing is checked after it.</summary>
    public Option<PropertyViolationException> Violation { get; private set; }

    /// <summary>Called for the first violation.</summary>
    public Action<PropertyViolationException> OnViolation { get; init; } = _ => { };

    public void CheckEvent(SimulationEvent currentEvent)
    {
        if (Violation.IsSome) return;

        switch (currentEvent)
        {
            case SimulationEvent.Started(_, var node, var transition):
                ForgetVotesIfStorageWasReplaced(transition.State);
                if (transition.State.VotedFor.Case is NodeId candidate) CheckOneVotePerTerm(node, transition.State.CurrentTerm, candidate);
                CheckLogMatching(transition.State, after: LogIndex.Zero);
                CheckStateMachineSafety(transition.State, after: LogIndex.Zero);
                break;

            case SimulationEvent.Stepped(_, _, var before, var transition):
                CheckTermNeverDecreases(before, transition.State);
                CheckVoteIsStable(before, transition.State);
                if (!ReferenceEquals(before.Log, transition.State.Log)) CheckLogChange(before, transition.State);
                if (transition.State.CommitIndex > before.CommitIndex) CheckStateMachineSafety(transition.State, after: before.CommitIndex);
                if (transition.State.Role is Role.Leader && before.Role is not Role.Leader) CheckNewLeader(transition.State);
                if (HasTakenOver(transition.State) && !HasTakenOver(before)) CheckLeaseSafety(transition.State);
                if (before.Role is Role.Leader && transition.State.CommitIndex > before.CommitIndex) CheckLeaseReads(transition.State);
                if (!transition.State.LeaseEnd.IsSameAs(before.LeaseEnd)) CheckLeaseExtension(transition.State);
                break;

            case SimulationEvent.Sent(_, var from, var to, var message):
                lastSenders[from] = message.Sender;
                if (message is RaftMessage.RequestVote) CheckOneVotePerTerm(from, message.Term, candidate: from);
                if (message is RaftMessage.RequestVoteReply { VoteGranted: true })
                    CheckOneVotePerTerm(from, message.Term, candidate: to);
                CheckDurableBeforeSent(cluster.GetState(from), to, message, cluster.GetDurableState(from));
                break;

            case SimulationEvent.Halted { At: var at, Node: var node, Cause: not ContractMismatchException and var cause }:
                Record(new($"Node {node}'s {OwnInvariant}", cause.Message, at, cluster.Seed, cause));
                break;
        }
    }

    /// <summary>Records a violation. The checks of every event call this, because <see cref="Require"/> costs a closure.</summary>
    public void Report(string property, string detail) => Require(property, holds: false, () => detail);

    private void CheckNewLeader(NodeState leader)
    {
        CheckElectionSafety(leader);
        CheckLeaderCompleteness(leader);
        Require("No election during a shutdown", !leader.IsShuttingDown || leader.IsQuorumAlone,
            () => $"{leader.Self} was elected in {leader.CurrentTerm} after its shutdown had begun");
    }

    /// <summary>Election Safety: at most one leader can be elected in a given term (§3.4).</summary>
    private void CheckElectionSafety(NodeState leader)
    {
        var term = leader.CurrentTerm;
        Require("Election Safety", leaders.Find(term).ForAll(other => other == leader.Self),
            () => $"{leaders[term]} and {leader.Self} were both elected in {term}");
        leaders = leaders.AddOrUpdate(term, leader.Self);
    }

    /// <summary>The current term of a running node never decreases (§3.3).</summary>
    /// <remarks>A crash may undo a term that was not durable. No other node has received that term.</remarks>
    private void CheckTermNeverDecreases(NodeState before, NodeState after)
    {
        if (after.CurrentTerm < before.CurrentTerm)
            Report("Terms never decrease", $"{after.Self} went from {before.CurrentTerm} back to {after.CurrentTerm}");
    }

    /// <summary>A vote does not change within its term, and goes to a candidate of that term (§3.3, §3.4).</summary>
    private void CheckVoteIsStable(NodeState before, NodeState voter)
    {
        var sameTerm = voter.CurrentTerm == before.CurrentTerm;
        if (sameTerm && voter.VotedFor.IsSameAs(before.VotedFor)) return;

        if (sameTerm && before.VotedFor.IsSome)
            Report("One vote per term", $"{voter.Self} changed its vote in {voter.CurrentTerm} from {before.VotedFor} to {voter.VotedFor}");
        if (voter.VotedFor.Case is not NodeId candidate) return;

        var isCandidate = candidate == voter.Self
            ? voter.Role is Role.Candidate or Role.Leader
            : candidates.Contains((candidate, voter.CurrentTerm));
        if (isCandidate) return;

        Report("Votes go to candidates of the term",
            $"{voter.Self} has a vote for {candidate} in {voter.CurrentTerm}, but {candidate} is no candidate there");
    }

    /// <summary>A node votes for at most one candidate in a given term, also across its crashes (§3.4, §3.8).</summary>
    private void CheckOneVotePerTerm(NodeId node, Term term, NodeId candidate)
    {
        Require("One vote per term", votes.Find((node, term)).ForAll(other => other == candidate),
            () => $"{node} voted for {votes[(node, term)]} and for {candidate} in {term}");
        votes = votes.AddOrUpdate((node, term), candidate);
        if (node == candidate) candidates = candidates.AddOrUpdate((node, term));
    }

    /// <summary>
    /// A node cannot remember votes that are not in its storage. The other nodes must not count it, which Election Safety checks.
    /// </summary>
    private void ForgetVotesIfStorageWasReplaced(NodeState started)
    {
        var info = started.Identity.Info;
        if (lastSenders.TryGetValue(started.Self, out var last) && (info.Disk != last.Disk || info.StartCount <= last.StartCount))
            votes = votes.Filter((key, _) => key.Item1 != started.Self);
    }

    /// <summary>Leader Append-Only: a leader never overwrites or deletes entries of its own log (§3.5).</summary>
    private void CheckLogChange(NodeState before, NodeState after)
    {
        var lastKept = after.Log.FindLastCommonIndex(before.Log);
        var wasLeader = before.Role is Role.Leader && after.CurrentTerm == before.CurrentTerm;  // else this step deposed it
        Require("Leader Append-Only", !wasLeader || lastKept == before.Log.LastIndex,
            () => $"{after.Self} deleted entries after {lastKept} while it led {before.CurrentTerm}");
        CheckLogMatching(after, lastKept);
    }

    /// <summary>
    /// Log Matching: if two logs contain an entry with the same index and term, they are identical up to that entry (§3.5).
    /// </summary>
    /// <remarks>Compares the payload of each entry, and the position of the entry before it.</remarks>
    private void CheckLogMatching(NodeState state, LogIndex after)
    {
        var start    = LogIndex.Max(after, state.Log.Base.Index);
        var previous = state.Log.PositionAt(start);
        foreach (var entry in state.Log.EntriesAfter(start))
        {
            var content = (previous, entry.Payload);
            var isSame  = entries.TryAdd(entry.Position, content) || entries[entry.Position].Equals(content);
            Require("Log Matching", isSame,
                () => $"{state.Self}'s entry {entry.Position} differs from the one in other logs");
            previous = entry.Position;
        }
    }

    /// <summary>
    /// Leader Completeness: a committed entry is in the logs of the leaders of all higher terms (§3.6.3).
    /// </summary>
    /// <remarks>
    /// It is enough to check the last entry that was committed in any earlier term: by Log Matching, the entries before
    /// it are present too. Later terms are ignored. A paused node may process its election only after a later term has
    /// committed entries.
    /// </remarks>
    private void CheckLeaderCompleteness(NodeState leader)
    {
        var last = lastCommitted.Where(pair => pair.Key < leader.CurrentTerm).Select(pair => pair.Value)
            .DefaultIfEmpty(LogPosition.Zero).MaxBy(position => position.Index);
        Require("Leader Completeness", leader.Log.Contains(last),
            () => $"{leader.Self} was elected in {leader.CurrentTerm} without {last}");
    }

    /// <summary>State Machine Safety: no two nodes have different entries committed at an index (§3.6.3).</summary>
    /// <remarks>A snapshot is checked by its last included entry.</remarks>
    private void CheckStateMachineSafety(NodeState state, LogIndex after)
    {
        var snapshot = state.Snapshot.LastIncluded;
        if (snapshot.Index > after) CheckCommittedEntry(state, snapshot);
        foreach (var entry in state.Log.EntriesBetween(LogIndex.Max(after, state.Log.Base.Index), state.CommitIndex))
            CheckCommittedEntry(state, entry.Position);
    }

    private void CheckCommittedEntry(NodeState node, LogPosition entry)
    {
        var isSame = committed.TryAdd(entry.Index, entry) || committed[entry.Index] == entry;
        Require("State Machine Safety", isSame,
            () => $"{node.Self} has committed {entry}, but another node has committed {committed[entry.Index]}");
        if (!lastCommitted.TryGetValue(node.CurrentTerm, out var last) || entry.Index > last.Index)
            lastCommitted[node.CurrentTerm] = entry;
    }

    /// <summary>No node gains or extends a lease after another node has taken over in a newer term (§6.4.1).</summary>
    private void CheckLeaseExtension(NodeState holder)
    {
        if (holder.LeaseEnd.Case is not MonotonicTime end || cluster.GetRemainingTime(holder.Self, end) <= TimeSpan.Zero) return;

        var (node, term) = (holder.Self, holder.CurrentTerm);
        if (lastTakeover > term) Report("Lease Safety", $"{node} holds a lease in {term}, though a newer term has a leader");
        if (!HasTakenOver(holder)) Report("Lease Safety", $"{node} holds a lease while it waits for an old one");
        if (holder.Options.UseLeaseReads && lastCommitTerm > term)
            Report("Lease Read Safety", $"{node} serves lease reads in {term}, though {lastCommitTerm} has committed entries");
    }

    /// <summary>While a leader holds its lease, no other node takes over in a newer term (§6.4.1).</summary>
    /// <remarks>A paused node may process its election late, when a newer term already has a leader. That is allowed.</remarks>
    private void CheckLeaseSafety(NodeState elected)
    {
        var holders = cluster.LeaseHolders.Filter(other => other != elected.Self);
        Require("Lease Safety", holders.IsEmpty || leaders.Keys.Exists(term => term > elected.CurrentTerm),
            () => $"{elected.Self} took over in {elected.CurrentTerm} while {holders[0]} held its lease");
        if (elected.CurrentTerm > lastTakeover) lastTakeover = elected.CurrentTerm;
    }

    /// <summary>A leader takes over when it is elected; after an early election, when it stops waiting for old leases.</summary>
    private static bool HasTakenOver(NodeState node) => node.Role is Role.Leader && !node.Failover.DelaysLease;

    /// <summary>While a leader serves lease reads, nothing is committed in a newer term.</summary>
    private void CheckLeaseReads(NodeState committer)
    {
        var term = committer.Log.PositionAt(committer.CommitIndex).Term;
        if (term <= lastCommitTerm) return;

        lastCommitTerm = term;
        var readers = cluster.LeaseHolders.Map(cluster.GetState)
            .Filter(holder => holder.Options.UseLeaseReads && holder.CurrentTerm < term);
        Require("Lease Read Safety", readers.IsEmpty,
            () => $"{committer.Self} committed entries in {term} while {readers[0].Self} served lease reads");
    }

    private void CheckDurableBeforeSent(NodeState from, NodeId to, RaftMessage message, PersistentState durable)
    {
        if (!DurabilityCheck.CanSend(from, to, message, durable))
            Report("Durable before sent", $"{from.Self} sent {to} a {Transcript.Describe(message)} that a crash would undo");
    }

    private void Require(string property, bool holds, Func<string> getDetail)
    {
        if (!holds && Violation.IsNone) Record(new(property, getDetail(), cluster.Now, cluster.Seed));
    }

    private void Record(PropertyViolationException violation)
    {
        Violation = violation;
        OnViolation(violation);
    }
}

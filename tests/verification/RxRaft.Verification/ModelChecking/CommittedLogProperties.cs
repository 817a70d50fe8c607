using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Checks properties that compare logs of different nodes, or a log with the committed log.</summary>
/// <param name="symmetry">The nodes and their permutations.</param>
/// <param name="basePosition">Last position that the initial snapshots cover: committed from the start, with unknown entries.</param>
internal sealed class CommittedLogProperties(NodeSymmetry symmetry, LogPosition basePosition)
{
    private readonly ComponentTable<CommittedLog> committedLogs = new();

    /// <summary>Index before the first entry of every <see cref="CommittedLog"/>.</summary>
    public LogIndex BaseIndex => basePosition.Index;

    public CommittedLog this[int id] => committedLogs[id];

    public CommittedLog Empty => GetOrAdd([]);

    /// <summary>
    /// Adds newly committed entries, and checks State Machine Safety: no two nodes commit different entries at an index (§3.6.3).
    /// </summary>
    /// <param name="known">The committed log so far.</param>
    /// <param name="state">State of a node whose commit index has advanced.</param>
    /// <param name="compactedEntries">Newly committed entries that the node has already replaced by a snapshot.</param>
    public (CommittedLog Log, PropertyViolation? Violation) Extend(
        CommittedLog known, NodeState state, IEnumerable<LogEntry> compactedEntries)
    {
        var entries = known.Entries;
        foreach (var entry in compactedEntries.Concat(state.Log.EntriesBetween(state.Log.Base.Index, state.CommitIndex)))
        {
            var offset = GetOffset(entry.Index);
            if (offset == entries.Count) entries = entries.Add((entry, state.CurrentTerm));
            else if (offset >= 0 && offset < entries.Count && !entries[offset].Entry.Equals(entry))
                return (known, CreateSafetyViolation(state, entry.Position, entries[offset].Entry.Position));
        }

        foreach (var position in Seq(state.Log.Base, state.Snapshot.LastIncluded))
            if (position.Index >= basePosition.Index && GetPosition(entries, position.Index) is var other && other != position)
                return (known, CreateSafetyViolation(state, position, other));
        return (entries.Count == known.Entries.Count ? known : GetOrAdd(entries), null);
    }

    private int GetOffset(LogIndex index) => (int)((long)index.Value - (long)basePosition.Index.Value) - 1;

    /// <summary>Returns the committed position at an index; <see cref="LogPosition.Zero"/> if nothing is committed there.</summary>
    private LogPosition GetPosition(Seq<(LogEntry Entry, Term CommitTerm)> entries, LogIndex index) =>
        GetOffset(index) < 0 ? basePosition
        : GetOffset(index) < entries.Count ? entries[GetOffset(index)].Entry.Position
        : LogPosition.Zero;

    private static PropertyViolation CreateSafetyViolation(NodeState state, LogPosition position, LogPosition other) => new(
        "State Machine Safety", $"{state.Self} has committed {position}, but another node has committed {other}");

    /// <summary>Checks Leader Completeness: committed entries are in the logs of the leaders of all later terms (§3.6.3).</summary>
    /// <remarks>
    /// Leaders of earlier terms are not checked. Delayed votes can elect a leader after its term has passed.
    /// </remarks>
    public PropertyViolation? CheckLeaderCompleteness(CommittedLog known, NodeState state)
    {
        if (state.Role is not Role.Leader) return null;
        if (!state.Log.Contains(basePosition)) return CreateCompletenessViolation(state, basePosition);

        foreach (var (entry, commitTerm) in known.Entries)
            if (commitTerm < state.CurrentTerm && !state.Log.Contains(entry.Position))
                return CreateCompletenessViolation(state, entry.Position);
        return null;
    }

    private static PropertyViolation CreateCompletenessViolation(NodeState state, LogPosition position) => new(
        "Leader Completeness", $"{state.Self} leads {state.CurrentTerm} without the committed entry {position}");

    /// <summary>Checks Log Matching: logs that share an entry's index and term are identical up to that entry (§3.5).</summary>
    public static PropertyViolation? CheckLogMatching(NodeState one, NodeState other)
    {
        var (a, b) = (one.Log, other.Log);
        var first = LogIndex.Max(a.Base.Index, b.Base.Index);
        var mustMatch = false;
        for (var index = LogIndex.Min(a.LastIndex, b.LastIndex); index > first; index = index.Previous)
        {
            mustMatch |= a[index].Term == b[index].Term;
            if (mustMatch && !a[index].Equals(b[index])) return CreateViolation(index);
        }

        return mustMatch && a.PositionAt(first) != b.PositionAt(first) ? CreateViolation(first) : null;

        PropertyViolation CreateViolation(LogIndex index) => new("Log Matching",
            $"{one.Self} has {a.PositionAt(index)} and {other.Self} has {b.PositionAt(index)}, but they share a later entry");
    }

    /// <summary>Sets commit terms up to the given one to 0: no other leader can be elected in these terms any more.</summary>
    /// <param name="known">The committed log.</param>
    /// <param name="minimumTerm">Lowest persisted term of all nodes.</param>
    public CommittedLog ForgetCommitTerms(CommittedLog known, int minimumTerm)
    {
        var hasPastTerm = false;
        foreach (var (_, commitTerm) in known.Entries)
            hasPastTerm |= commitTerm > Term.Zero && commitTerm.Value <= (ulong)minimumTerm;
        return hasPastTerm
            ? GetOrAdd(known.Entries
                .Map(committed => committed.CommitTerm.Value <= (ulong)minimumTerm ? (committed.Entry, Term.Zero) : committed).Strict())
            : known;
    }

    private CommittedLog GetOrAdd(Seq<(LogEntry Entry, Term CommitTerm)> entries)
    {
        var (key, fingerprints) = symmetry.ComputeFingerprints(fingerprint => fingerprint.AddWord(0xC0UL)
            .AddOrdered(entries, static (builder, committed) => builder.Add(committed.Entry).AddWord(committed.CommitTerm.Value)));
        return committedLogs.GetOrAdd(key, id => new CommittedLog(id, fingerprints, entries));
    }
}

using System.Linq;

namespace RxRaft.Tests;

/// <summary>Creates logs as the Raft paper draws them: as a row of terms.</summary>
internal static class Logs
{
    /// <summary>Of(1, 1, 2) has the entries T1#1, T1#2 and T2#3.</summary>
    public static RaftLog Of(params ulong[] terms) => RaftLog.Empty.Append(Entries(after: 0, terms));

    /// <summary>Consecutive entries of these terms. The first one has the index <paramref name="after"/> + 1.</summary>
    public static Seq<LogEntry> Entries(ulong after, params ulong[] terms) =>
        toSeq(terms.Select((term, i) => Entry(term, after + 1 + (ulong)i)).ToArray());

    public static LogEntry Entry(ulong term, ulong index) => new(At(term, index), Payload.Noop.Instance);

    /// <summary>The expected write of a node that kept its log up to an index (inclusive) and appended the rest.</summary>
    public static Effect.Persist ExpectedWrite(ulong term, Option<NodeId> vote, RaftLog log, ulong keep) =>
        new(T(term), vote, None, log.Base, Index(keep), log.EntriesAfter(Index(keep)), log.Last);

    /// <summary>The payload as it was proposed, without the time that the leader has added to a command.</summary>
    public static Payload GetProposed(this LogEntry entry) =>
        entry.Payload is Payload.Command command ? command with { TimeSincePrevious = TimeSpan.Zero } : entry.Payload;

    /// <summary>The terms of all entries.</summary>
    public static ulong[] GetTerms(this RaftLog log) =>
        log.EntriesAfter(LogIndex.Zero).Map(entry => entry.Term.Value).ToArray();
}

namespace RxRaft.TestSupport;

/// <summary>Creates the persistent state of a node in a cluster of three.</summary>
public static class PersistentStates
{
    /// <param name="currentTerm">The current term.</param>
    /// <param name="votedFor">The vote in the current term.</param>
    /// <param name="entryTerms">The terms of the log entries, from index 1.</param>
    public static PersistentState Create(ulong currentTerm, Option<NodeId> votedFor, params ulong[] entryTerms)
    {
        var log = RaftLog.FromSnapshot(Snapshot.CreateInitial(ClusterConfiguration.Of(1, 2, 3)));
        foreach (var term in entryTerms)
            log = log.Append(Seq1(new LogEntry(new(new Term(term), log.LastIndex.Next), Payload.Noop.Instance)));
        return new PersistentState(new Term(currentTerm), votedFor, log);
    }
}

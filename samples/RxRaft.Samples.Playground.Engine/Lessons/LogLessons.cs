namespace RxRaft.Samples.Playground;

/// <summary>The tours about replication, commitment and reads.</summary>
internal static class LogLessons
{
    public static Lesson Figure7 => new(
        "figure-7-followers", "Figure 7: repairing logs", "§3.5, Figure 3.6",
        "Figure 7 of the Raft paper: a new leader makes six different logs equal to its own.",
        new(0, "All links cut", "§3.5, Figure 3.6",
            "After several crashes, S2 and S3 lack entries of S1, S4 and S5 have extra ones, and S6 and S7 have both problems. "
            + "Only S1 is connected to all others here, so only S1 can win an election."),
        new(1, "Election won", "§3.6.1",
            "S4 and S5 refuse to vote for S1, because their logs are more up-to-date than its own. "
            + "The other four grant their votes, so S1 becomes the leader of term 8."),
        new(7, "Append from S1 rejected", "§3.5",
            "S1 sends its new entry 11, which a follower accepts only if its own entry 10 has term 6. "
            + "S4 and S5 have that entry and replace their extra ones, while the other four reject the message."),
        new(1, "Log of S7 differs", "§3.5",
            "Each rejection says up to where the logs may still match. "
            + "With this hint S1 goes back by whole terms, instead of one entry at a time."),
        new(7, "8 entries after #3 deleted", "§3.5",
            "When a follower has confirmed the last common entry, S1 sends everything after it. "
            + "S6 and S7 first delete their conflicting entries, which were never committed."),
        new(1, null, "§3.5, §3.6.2",
            "A majority stores entry 11, which commits it and all entries before it. "
            + "All seven logs are now equal, and the leader has never deleted an entry of its own."));

    public static Lesson Figure8 => new(
        "figure-8-commitment", "Figure 8: when is an entry committed?", "§3.6.2, Figure 3.7",
        "Figure 8 of the Raft paper: an entry is overwritten although a majority stores it.",
        new(1, null, "§3.6.2",
            "S1 wins term 1, and all five nodes commit its first entry. "
            + "Only to reproduce the figure, the state machine of S2 is paused, which later makes S2 refuse entry 3."),
        new(1, null, "§3.6.2, Figure 3.7 (a)",
            "S1 crashes, restarts with a commit index of 0, and wins term 2. "
            + "It appends an entry at index 2, which reaches only S2."),
        new(5, null, "§3.6.2, Figure 3.7 (b)",
            "S1 crashes, and S5 wins term 3 with the votes of S3 and S4. "
            + "It appends a different entry at index 2, which reaches no other node."),
        new(1, "Election won by S1 in T4", "§3.6.2, Figure 3.7 (c)",
            "S5 crashes, and S1 restarts. "
            + "It wins term 4 with the votes of S2 and S3, and appends an entry of this term at index 3."),
        new(1, null, "§3.6.2, Figure 3.7 (c)",
            "S1 copies its old entry of term 2 to S3, so three of five nodes store it. "
            + "But S1 does not commit it, because a leader counts replicas only for entries of its own term."),
        new(5, "Election won by S5 in T5", "§3.6.1, Figure 3.7 (d)",
            "S1 crashes, and S5 restarts. "
            + "Its last entry has term 3, so its log is more up-to-date than those of S2, S3 and S4, and they elect it."),
        new(5, "Committed up to #3", "§3.6.2, Figure 3.7 (d)",
            "S5 overwrites the entry of term 2 on S2 and S3, and commits its own log. "
            + "If S1 had committed that entry, a committed entry would now be lost."),
        new(1, null, "§3.6.3",
            "S1 restarts, and replaces its last two entries with those of S5. "
            + "All logs are equal, and no node has applied an entry that was deleted later."));

    public static Lesson Reads => new(
        "read-index", "Linearizable reads", "§6.4",
        "A read sees every completed write, and adds no entry to the log.",
        new(3, null, "§6.4",
            "S3 becomes the leader, and a client sets the key 'colour' to red. "
            + "Every read that begins from now on must return this value or a newer one."),
        new(3, null, "§6.4",
            "A client reads from S3, which first checks with a round of heartbeats that it is still the leader. "
            + "One reply makes a majority, and S3 answers red without writing to its log."),
        new(1, null, "§6.4",
            "A client reads from the follower S1, which asks the leader for its commit index. "
            + "S3 confirms that index with heartbeats, and S1 answers from its own state machine."),
        new(3, null, "§6.4",
            "Three clients read at once, and the first read starts a round of heartbeats. "
            + "The other two cannot use a round that began before them, so they share a later one."),
        new(3, "stepped down", "§6.4, §6.2",
            "S3 is isolated and cannot confirm that it is the leader, so it does not answer the next read. "
            + "The others elect S2, and S3 steps down."),
        new(1, "put colour blue: done", "§6.4",
            "A client of S1 sets 'colour' to blue, which S2 commits without S3. "
            + "The state machine of S3 still contains red, which is now out of date."),
        new(3, null, "§6.4",
            "S3 is reconnected, catches up and asks the new leader for its commit index. "
            + "The waiting read returns blue."));
}

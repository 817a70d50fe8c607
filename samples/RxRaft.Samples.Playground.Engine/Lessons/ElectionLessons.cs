namespace RxRaft.Samples.Playground;

/// <summary>The tours about elections and leaders.</summary>
internal static class ElectionLessons
{
    public static Lesson FirstElection => new(
        "first-election", "The first election", "§3.4, §9.6",
        "Three nodes without a leader choose one.",
        new(3, "Pre-vote started", "§3.4, §9.6",
            "Three nodes start without a leader, and each waits for a random election timeout of 150 to 300 ms. "
            + "The timer of S3 expires first, so it asks the others whether they would vote for it: this is a pre-vote."),
        new(3, "Election started", "§9.6",
            "S1 and S2 know no leader either, so they grant these pre-votes. "
            + "The first reply gives S3 a majority, and only now does it begin term 1 as a candidate."),
        new(2, "Vote for S3", "§3.4, §3.8",
            "S3 writes its vote for itself to disk, and then requests the votes of the others. "
            + "S1 and S2 adopt term 1, and give S3 their only vote of this term."),
        new(3, "Election won", "§3.4",
            "Each voter replies when its vote is on disk, so a crash cannot make it vote twice. "
            + "With its own vote and that of S1, S3 has two of three and becomes the leader."),
        new(3, "Committed up to #1", "§6.4, §6.4.1",
            "The new leader appends an empty entry (a no-op) and sends it to the others, which tells them that the election is over. "
            + "The first reply commits the entry and gives S3 a lease: a time in which no other node can be elected."),
        new(1, null, "§3.4, §3.5",
            "The next heartbeat tells the followers that the entry is committed. "
            + "Each heartbeat also restarts their election timers, so S3 stays the leader while it can reach them."));

    public static Lesson SplitVote => new(
        "split-vote", "A split vote", "§3.4",
        "No candidate gets a majority, and random timeouts decide the next election.",
        new(1, "No message from a leader", "§3.4",
            "The election timers of all three nodes expire within 20 ms. "
            + "A message takes 20 ms here, so each node asks for pre-votes before it hears from another."),
        new(1, "Election started", "§3.4, §9.6",
            "A pre-vote promises nothing, so every node grants one to each of the other two. "
            + "All three become candidates in term 1, and each votes for itself."),
        new(3, "Vote request of S1 in T1 rejected", "§3.4",
            "A node has only one vote in a term, so all six requests are rejected. "
            + "No candidate gets a majority, and term 1 never has a leader."),
        new(2, "Election started by S2 for T2", "§3.4",
            "Each candidate has chosen a new random timeout, and this time they differ more. "
            + "S2 is first, collects pre-votes and begins term 2."),
        new(2, null, "§3.4",
            "S1 and S3 have not voted in term 2, so both vote for S2. "
            + "The split vote has cost some time, but there were never two leaders."));

    public static Lesson IsolatedLeader => new(
        "isolated-leader", "Leases: an isolated leader", "§6.2, §6.4.1",
        "A leader loses its network, and its lease ends before another node is elected.",
        new(2, "Election won", "§3.4",
            "Five nodes start, and the timer of S2 expires first. "
            + "It needs three votes, and wins term 1."),
        new(2, null, "§6.4.1",
            "Each round of messages that a majority answers renews the lease of S2. "
            + "The lease is a little shorter than the 150 ms for which these followers now refuse to elect another node."),
        new(4, "No message from leader S2", "§6.4.1",
            "S2 is isolated, and a client asks it to set the key 'colour' to red, but S2 cannot replicate anything. "
            + "Without replies its lease expires, and only later does the first election timer expire, at S4."),
        new(4, "Election won", "§3.4, §6.4.1",
            "The other four nodes are a majority, and elect S4 in term 2. "
            + "S2 still acts as the leader of term 1, but it has no lease, and cannot commit without a majority."),
        new(2, "stepped down", "§6.2",
            "S2 has had no answer from a majority for 300 ms. "
            + "It steps down by itself, although it has not heard of S4."),
        new(4, "put colour blue: done", "§9.6, §3.5",
            "S2 asks for pre-votes but gets none, so its term does not increase. "
            + "Meanwhile S4 commits the command of another client, which sets 'colour' to blue."),
        new(2, "deleted because of a conflict", "§3.5",
            "S2 is reconnected, and the next message from S4 tells it of term 2. "
            + "It deletes the entry that it appended alone, which was never committed."),
        new(2, null, "§6.2, §6.3",
            "The first client is still waiting, so S2 forwards the request to the new leader. "
            + "Red is committed after blue, and a read at S2 returns red."));

    public static Lesson LeadershipTransfer => new(
        "leadership-transfer", "Leadership transfer", "§3.10",
        "A leader makes another node the leader, without an election timeout.",
        new(3, null, "§3.4",
            "S3 wins the first election and replicates its first entry. "
            + "Suppose that its machine now needs maintenance."),
        new(1, "Election started for T2", "§3.10",
            "S3 is asked to transfer its leadership to S1, whose log is already complete. "
            + "It sends TimeoutNow, and S1 starts an election at once, without a pre-vote."),
        new(1, "Election won", "§3.10, §4.2.3",
            "Nodes with a working leader normally refuse to vote, but these requests are marked as a transfer. "
            + "S3 steps down, S2 and S3 vote for S1, and S1 wins term 2 after only 12 ms."),
        new(3, null, "§3.10",
            "The first message of S1 shows the others that it has won. "
            + "Only then does S3 report the transfer as done."),
        new(1, "aborted", "§3.10",
            "Now S2 is isolated, and S1 is asked to transfer its leadership to S2. "
            + "S1 delays a new command during the transfer, and aborts the transfer after an election timeout."),
        new(1, null, "§3.10",
            "S1 is still the leader of term 2, and commits the waiting command together with S3. "
            + "The failed transfer has delayed the command, but not lost it."));
}

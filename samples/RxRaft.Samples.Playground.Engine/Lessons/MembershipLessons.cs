namespace RxRaft.Samples.Playground;

/// <summary>The tours in which nodes join a cluster.</summary>
internal static class MembershipLessons
{
    public static Lesson JointConsensus => new(
        "joint-consensus", "Joint consensus", "§4.3",
        "Two of three voters are replaced, and the leader crashes halfway.",
        new(3, null, "§4.3",
            "S1, S2 and S3 are the voters, and elect S3. "
            + "S4 and S5 run with empty disks, and wait to be added."),
        new(3, "Committed up to #2", "§4.2.1",
            "S3 is asked to make S3, S4 and S5 the voters. "
            + "It first adds the new nodes as learners, which receive the log but do not vote."),
        new(3, null, "§4.3",
            "When the learners have caught up, S3 appends a joint configuration. "
            + "From now on every decision needs a majority of S1, S2 and S3, and also one of S3, S4 and S5."),
        new(5, "Election won", "§4.3",
            "S3 crashes before it has committed the joint configuration. "
            + "S5 wins term 2 with both majorities: S1 and S2 among the old voters, and S4 and S5 among the new ones."),
        new(5, "Committed up to #5", "§4.3",
            "S5 commits the joint configuration with an entry of its own term, and then appends the new configuration. "
            + "For that one, S4 and S5 alone are a majority."),
        new(1, null, "§4.2.3, §9.6",
            "S1 and S2 get no more heartbeats, and have not learned that they were removed. "
            + "They ask for pre-votes again and again, but cannot start an election that would disturb S5."),
        new(3, null, "§4.3",
            "S3 restarts, and receives the two entries that it has missed. "
            + "The change is complete, although the leader that began it has crashed."));

    public static Lesson Snapshot => new(
        "snapshot-to-new-member", "A snapshot for a new member", "§5.1, §4.2.1",
        "The log has been compacted, so a new node receives a snapshot instead.",
        new(3, null, "§5.1",
            "Three nodes elect S3. "
            + "To keep this lesson short, each node takes a snapshot after only five entries."),
        new(3, "put d 4: done", "§6.3",
            "A client of S3 sets four keys. "
            + "Entry 2 opens the client's session, which makes retries safe, and entries 3 to 6 are the commands."),
        new(3, null, "§5.1",
            "Each node saves its state up to entry 6 as a snapshot, without asking the others. "
            + "It then drops the first five entries from its log."),
        new(3, "S4 needs the snapshot", "§4.2.1, §5.1",
            "S4 starts with an empty disk, and S3 adds it as a learner. "
            + "S4 needs the log from its beginning, which the leader no longer has."),
        new(4, "installed", "§5.1, Figure 5.3",
            "S3 sends its snapshot instead. "
            + "S4 installs it, and so gets the effect of six entries at once."),
        new(3, "Membership change completed", "§4.2.1, §4.3",
            "S4 receives the entry after the snapshot, and has caught up. "
            + "Two more entries, a joint configuration and the new one, make it a voter."),
        new(4, null, "§5.1",
            "A client reads the key 'a' from S4. "
            + "The answer is 1, although S4 never received the entry that set it."));
}

namespace RxRaft;

/// <summary>
/// The settings of the Raft algorithm. The <see cref="Timeouts"/> belong to the cluster: new ones apply when all voters have been started
/// with them. The other settings may differ between nodes.
/// </summary>
public sealed record ProtocolOptions
{
    /// <summary>
    /// The shortest time that a follower waits for a message from the leader before it starts an election. For this time after a message
    /// from the leader, it also votes for no candidate (§4.2.3). Leases last almost as long.
    /// </summary>
    public TimeSpan MinElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The longest time that a follower waits for a message from the leader. Each wait is drawn at random from the range between the two
    /// timeouts, both inclusive (§3.4).
    /// </summary>
    public TimeSpan MaxElectionTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time between two heartbeats of a leader.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The maximum relative difference between the clock rates of two nodes, for example 0.05 for 5 %. Leases are shortened by it.
    /// </summary>
    public double ClockDriftBound { get; init; } = 0.05;

    /// <summary>
    /// The seed for random election timeouts. All nodes may share one. Null: the node draws a seed when it starts, which is right in
    /// production. In a simulation, a fixed seed makes runs with the same inputs identical.
    /// </summary>
    public ulong? Seed { get; init; }

    /// <summary>The limits on the memory and work of the node.</summary>
    public Limits Limits { get; init; } = Limits.Default;

    /// <summary>When the node takes snapshots.</summary>
    public SnapshotPolicy Snapshots { get; init; } = SnapshotPolicy.Default;

    /// <summary>
    /// The time between two comparisons of the states of all members; the leader's setting counts. Each adds one entry to the log, and
    /// reads the whole state in the background. A difference raises an alarm, and shortens this time to 20 s while it lasts. A node whose
    /// stored data differs from that of a majority of the voters stops applying. When a member has restarted or joined, further comparisons
    /// follow after 2 s, 4 s, 8 s and so on, and every second while voters run different builds; later for a large state. 0 turns all
    /// of them off. Default: 5 minutes.
    /// </summary>
    public TimeSpan StateCheckInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Whether the node stores digests of its state and its results, and compares them with the replay of its log after a restart. If
    /// they differ, the node stops applying. That finds a rule that was changed without a feature level. If it is false, the node deletes
    /// the digests at its start, and accepts the state that its snapshot and the replay give. Default: true.
    /// </summary>
    public bool CheckReplay { get; init; } = true;

    /// <summary>
    /// Whether new feature levels, state machines and library levels wait for <c>rxraft finish-upgrade</c>, so that each release can be
    /// rolled back until then. One member with this option is enough. A new cluster then begins at its lowest levels. Default: false.
    /// </summary>
    public bool HoldUpgrades { get; init; }

    /// <summary>
    /// The minimum time for which the cluster remembers an idempotency key that is proposed at this node. After it, the key stays for
    /// up to seven days, unless its room is needed. Above 0, at most one day. Default: 5 minutes.
    /// </summary>
    public TimeSpan IdempotencyKeyLifetime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the cluster keeps an unused session that is opened at this node, with the results of its last commands. A client that was
    /// idle opens a new one by itself. A command that is retried for longer than half this time may end with an unknown outcome.
    /// At most one day. Keep it above twice the <c>RequestTimeout</c>. Default: 1 hour.
    /// </summary>
    /// <remarks>§6.3. It is measured in <see cref="ApplyContext.ElapsedTime"/>, so all nodes drop a session at the same entry.</remarks>
    public TimeSpan SessionLifetime { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The lowest term that this node uses for an election, until it has followed a leader since its start. Below 2^62.
    /// The node raises it to the Unix time in milliseconds, by the clocks of a majority. With 0 it does not: terms then count from 1 as in
    /// the paper, and go back when all voters lose their data. Default: null, which means 1, and 0 in virtual time.
    /// </summary>
    /// <remarks>
    /// That keeps the term a fencing token when all voters lose their data, or return to an older copy. It fails only if that time is
    /// behind the highest old term. Then stop all voters, and start them with a value above that term.
    /// </remarks>
    public ulong? MinTerm { get; init; }

    /// <summary>
    /// How suitable this node is as the leader, from 0. A leader transfers its leadership to a voter with a higher priority, after
    /// <see cref="PreferredLeaderDelay"/>. With 0 it does that as soon as another voter can take over, and never holds the lease that
    /// leader work needs; the timers of its state machine still run. Default: 1.
    /// </summary>
    /// <remarks>§3.10. Elections ignore it, so any voter may become the leader. A leader that an operator has chosen stays.</remarks>
    public int LeaderPriority { get; init; } = 1;

    /// <summary>
    /// How long a voter with a higher <see cref="LeaderPriority"/> must have been healthy and caught up before it gets the leadership;
    /// the leader's setting counts. The time doubles whenever that voter does not take over, or loses its leadership soon, up to 64 times
    /// this value. Above 0, at most one day. Default: 10 s.
    /// </summary>
    public TimeSpan PreferredLeaderDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a follower forwards its clients' proposals to the leader. Default: true.</summary>
    public bool ForwardProposals { get; init; } = true;

    /// <summary>
    /// Whether a leader serves reads from its own state while it holds its lease, without contacting a quorum. Such reads are
    /// linearizable only if the clocks stay within <see cref="ClockDriftBound"/>. Default: false.
    /// </summary>
    /// <remarks>§6.4.1.</remarks>
    public bool UseLeaseReads { get; init; }

    /// <summary>
    /// The default settings, with or without a host: election timeouts of 1 to 2 s, which tolerate packet loss and busy computers, a
    /// heartbeat every 100 ms, a clock drift of at most 5 %, and a seed drawn at the start.
    /// </summary>
    public static readonly ProtocolOptions Default = new();

    /// <summary>
    /// The default settings with the timeouts of the Raft paper: 150 to 300 ms, and a heartbeat every 50 ms. For simulations, for tests,
    /// and for reliable networks with enough processors: a leader that pauses for 100 ms may be replaced.
    /// </summary>
    public static readonly ProtocolOptions Paper = Default.WithElectionTimeout(TimeSpan.FromMilliseconds(150));

    /// <summary>Returns these options with another minimum election timeout, and with the two values that depend on it.</summary>
    /// <param name="minimum">
    /// The new <see cref="MinElectionTimeout"/>. <see cref="MaxElectionTimeout"/> becomes twice this time, and
    /// <see cref="HeartbeatInterval"/> a third of it, but no more than by default.
    /// </param>
    /// <exception cref="OverflowException">Twice the time is not a valid <see cref="TimeSpan"/>.</exception>
    public ProtocolOptions WithElectionTimeout(TimeSpan minimum) => this with
    {
        MinElectionTimeout = minimum,
        MaxElectionTimeout = 2 * minimum,
        HeartbeatInterval  = TimeSpan.FromTicks(Math.Min(minimum.Ticks / 3, Default.HeartbeatInterval.Ticks)),
    };

    /// <summary>
    /// The duration of a lease: after the start of a round that a quorum has answered, no other node can hold one for this
    /// time.
    /// </summary>
    /// <remarks>
    /// §6.4.1. It is the minimum election timeout less the clock drift, because a follower's clock may run faster than the
    /// leader's.
    /// </remarks>
    public TimeSpan LeaseDuration => MinElectionTimeout * (1 - ClockDriftBound);

    /// <summary>Checks these options and the first members of a cluster for one of its nodes.</summary>
    /// <param name="self">The node that is to use the settings.</param>
    /// <param name="configuration">The first members of the cluster.</param>
    /// <returns>One text for each problem, with the name and the value of the setting. Empty if the node can start.</returns>
    internal Seq<string> FindProblems(NodeId self, ClusterConfiguration configuration) =>
        FindProblems().ConcatStrict(FindConfigurationProblems(self, configuration));

    /// <summary>Checks these options for any node, for example one that will join a cluster later.</summary>
    /// <returns>One text for each problem, with the name and the value of the setting. Empty if the node can start.</returns>
    internal Seq<string> FindProblems() =>
        ProblemList.Of(
            (MinElectionTimeout <= TimeSpan.Zero,
                $"{Describe(nameof(MinElectionTimeout), MinElectionTimeout)}: it must be above 0 ms"),
            (MaxElectionTimeout <= MinElectionTimeout,
                $"{Describe(nameof(MaxElectionTimeout), MaxElectionTimeout)}: it must be above "
                + $"{nameof(MinElectionTimeout)}, {TextFormat.Milliseconds(MinElectionTimeout)}, "
                + "because equal timeouts lead to repeated split votes (§3.4)"),
            (MaxElectionTimeout > MaxAllowedTimeout,
                $"{Describe(nameof(MaxElectionTimeout), MaxElectionTimeout)}: it must be at most one day"),
            (HeartbeatInterval <= TimeSpan.Zero,
                $"{Describe(nameof(HeartbeatInterval), HeartbeatInterval)}: it must be above 0 ms"),
            (HeartbeatInterval >= MinElectionTimeout,
                $"{Describe(nameof(HeartbeatInterval), HeartbeatInterval)}: it must be below "
                + $"{nameof(MinElectionTimeout)}, {TextFormat.Milliseconds(MinElectionTimeout)}, "
                + "because followers would start elections between heartbeats"),
            (ClockDriftBound is not (>= 0 and < 1),
                TextFormat.Invariant($"{nameof(ClockDriftBound)} is {ClockDriftBound}: it must be at least 0 and below 1")),
            (LeaderPriority < 0, TextFormat.Invariant($"{nameof(LeaderPriority)} is {LeaderPriority}: it must be at least 0")),
            (PreferredLeaderDelay <= TimeSpan.Zero || PreferredLeaderDelay > MaxAllowedTimeout,
                $"{Describe(nameof(PreferredLeaderDelay), PreferredLeaderDelay)}: it must be above 0 ms and at most one day"),
            (MinTerm >= 1ul << 62, TextFormat.Invariant($"{nameof(MinTerm)} is {MinTerm}: it must be below 2^62")),
            (IdempotencyKeyLifetime <= TimeSpan.Zero || IdempotencyKeyLifetime > MaxAllowedTimeout,
                $"{Describe(nameof(IdempotencyKeyLifetime), IdempotencyKeyLifetime)}: it must be above 0 ms and at most one day"),
            (SessionLifetime <= TimeSpan.Zero || SessionLifetime > MaxAllowedTimeout,
                $"{Describe(nameof(SessionLifetime), SessionLifetime)}: it must be above 0 ms and at most one day"),
            (StateCheckInterval < TimeSpan.Zero,
                $"{Describe(nameof(StateCheckInterval), StateCheckInterval)}: it must be at least 0 ms"))
            .ConcatStrict(Limits.Problems).ConcatStrict(Snapshots.Problems);

    /// <summary>One text for each setting that works but is not recommended, with its name and value.</summary>
    internal Seq<string> Warnings =>
        HeartbeatInterval > MinElectionTimeout / 2
            ? Seq1(
                $"{Describe(nameof(HeartbeatInterval), HeartbeatInterval)}, more than half of "
                + $"{nameof(MinElectionTimeout)}, {TextFormat.Milliseconds(MinElectionTimeout)}: "
                + "a single lost heartbeat can cause an election")
            : [];

    private static readonly TimeSpan MaxAllowedTimeout = TimeSpan.FromDays(1);    // so that no deadline can overflow

    private static string Describe(string name, TimeSpan value) => $"{name} is {TextFormat.Milliseconds(value)}";

    private static Seq<string> FindConfigurationProblems(NodeId self, ClusterConfiguration configuration) => configuration switch
    {
        ClusterConfiguration.Simple(var voters, var learners) =>
            CheckNotEmpty("Voters", voters)
                .ConcatStrict(CheckDisjoint("Voters", voters, learners)).ConcatStrict(CheckContains(self, configuration)),
        ClusterConfiguration.Joint(var oldVoters, var newVoters, var learners) =>
            CheckNotEmpty("OldVoters", oldVoters).ConcatStrict(CheckNotEmpty("NewVoters", newVoters))
                .ConcatStrict(CheckDisjoint("NewVoters", newVoters, learners)).ConcatStrict(CheckContains(self, configuration)),
    };

    private static Seq<string> CheckNotEmpty(string name, NodeIds voters) =>
        voters.IsEmpty ? Seq1($"{name} is empty: a cluster needs at least one voter") : [];

    private static Seq<string> CheckDisjoint(string name, NodeIds voters, NodeIds learners) =>
        voters.Intersect(learners) is { IsEmpty: false } overlap
            ? Seq1($"{name} and Learners both contain {TextFormat.Nodes(overlap)}: a node is either voter or learner")
            : [];

    private static Seq<string> CheckContains(NodeId self, ClusterConfiguration configuration) =>
        configuration.MemberSet.Contains(self)
            ? []
            : Seq1($"This node is {self}, which is not a member of the cluster ({configuration}): "
                + "add it to the list, and it joins the others by itself");
}

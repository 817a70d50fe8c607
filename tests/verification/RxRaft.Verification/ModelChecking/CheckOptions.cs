namespace RxRaft.Verification.ModelChecking;

/// <summary>The cluster to check, the algorithm, the bounds and the settings of the search.</summary>
internal sealed record CheckOptions
{
    /// <summary>The members with which the nodes are started, and found the cluster. By default three voters, S1 to S3.</summary>
    public ClusterConfiguration Configuration { get; init; } = ClusterConfiguration.Of(1, 2, 3);

    /// <summary>Nodes outside the initial configuration, which a membership change can add. None by default.</summary>
    public Set<Ascending<NodeId>, NodeId> NewMembers { get; init; } = [];

    /// <summary>
    /// Whether the search begins with blank disks, and includes the founding of the cluster. By default it begins after the founding.
    /// </summary>
    /// <remarks>The messages of the first start are lost, so the search needs <see cref="Bounds.Discoveries"/>.</remarks>
    public bool StartsBlank { get; init; }

    /// <summary>
    /// Terms, votes and logs that replace those from the founding. The cluster's identity and disks are added to them.
    /// </summary>
    public Map<Ascending<NodeId>, NodeId, PersistentState> InitialPersistentStates { get; init; } = [];

    /// <summary>
    /// Protocol settings of every node. Of the durations, only their order matters: whether one can expire before another.
    /// Leases are never held.
    /// </summary>
    public ProtocolOptions Settings { get; init; } = ProtocolOptions.Paper;

    /// <summary>Bounds of the state space.</summary>
    public Bounds Bounds { get; init; } = new();

    /// <summary>
    /// The algorithm. By default <see cref="Raft.Step"/>; a variant shows what a rule of the algorithm is needed for. It must
    /// be pure: it is called once for each node state and input. If it treats nodes differently, set
    /// <see cref="UseSymmetryReduction"/> to false.
    /// </summary>
    public Func<NodeState, Input, Transition> Step { get; init; } = Raft.Step;

    /// <summary>Commands that clients propose, in this order; repeated from the start when all are used.</summary>
    public Seq<ReadOnlyMemory<byte>> Commands { get; init; } = [];

    /// <summary>Membership changes that clients request, in this order, each from any leader.</summary>
    public Seq<MembershipChange> MembershipChanges { get; init; } = [];

    /// <summary>
    /// User-defined invariant of the committed log. It is called with all committed entries whenever there are new ones, and
    /// returns a description of the violation, or none. It must be pure. Entries that only a snapshot in
    /// <see cref="InitialPersistentStates"/> covers are not included. By default nothing is checked.
    /// </summary>
    public Func<Seq<LogEntry>, Option<string>> CommittedLogInvariant { get; init; } = static _ => None;

    /// <summary>Whether states that differ only in a permutation of the nodes count as one. True by default.</summary>
    public bool UseSymmetryReduction { get; init; } = true;

    /// <summary>
    /// Whether to drop replies that Raft ignores: replies of earlier terms than the receiver's, replies to requests that are
    /// no longer pending, and rejected votes. True by default. Set it to false for a variant of the algorithm that does not
    /// ignore them.
    /// </summary>
    public bool DropIneffectiveReplies { get; init; } = true;

    /// <summary>
    /// Whether pre-vote messages (§9.6) can be delayed and lost like other messages. True by default. If false, there are no
    /// such messages: a pre-election is either won immediately, or informs the pre-candidate of a newer term of another node.
    /// This allows more behaviours than real pre-votes, but has far fewer states.
    /// </summary>
    public bool ModelPreVoteMessages { get; init; } = true;

    /// <summary>Whether a follower can get <see cref="Input.ConnectionRefused"/> for its leader at any time. False by default.</summary>
    /// <remarks>
    /// Each counts as one of <see cref="Bounds.Timeouts"/>. The pre-votes of early elections are always messages. They prefer lower
    /// ids, so there is no symmetry reduction.
    /// </remarks>
    public bool ModelRefusedConnections { get; init; }

    /// <summary>
    /// Checks liveness in one of this many states, chosen by fingerprint: without further faults, a leader must be elected
    /// and commit an entry within 1,000 inputs. 1 checks every state. By default 0: no state.
    /// </summary>
    public int LivenessCheckInterval { get; init; }

    /// <summary>Number of worker threads. By default one for each core.</summary>
    public int Workers { get; init; } = Environment.ProcessorCount;

    /// <summary>Called regularly with the progress of the search, and once at its end.</summary>
    public Action<CheckProgress>? OnProgress { get; init; }

    /// <summary>Time between two calls of <see cref="OnProgress"/>. Default 10 seconds.</summary>
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Descriptions of all invalid options and bounds, each with its value.</summary>
    public Seq<string> Problems => GetProblems(static name => name);

    /// <summary>Describes all invalid options and bounds under other names, for example those of command-line options.</summary>
    /// <param name="getDisplayName">Maps the property name of an option or bound to the name in the description.</param>
    public Seq<string> GetProblems(Func<string, string> getDisplayName)
    {
        ArgumentNullException.ThrowIfNull(getDisplayName);
        var changes = getDisplayName(nameof(MembershipChanges));
        var interval = getDisplayName(nameof(LivenessCheckInterval));
        return Bounds.GetProblems(getDisplayName)
            .Concat(Nodes.Bind(node => Settings.FindProblems(node, FullConfiguration)).Distinct())
            .Concat(ProblemIf(Nodes.Count > 7, $"there are {Nodes.Count} nodes: at most 7 can be checked"))
            .Concat(ProblemIf(Bounds.MembershipChanges > MembershipChanges.Count,
                $"Bounds.{changes} is {Bounds.MembershipChanges}, but {changes} contains only {MembershipChanges.Count}"))
            .Concat(FindUnknownNodes(changes, MembershipChanges.Bind(GetAffectedNodes)))
            .Concat(FindUnknownNodes(getDisplayName(nameof(InitialPersistentStates)), toSeq(InitialPersistentStates.Keys)))
            .Concat(FindDiskProblems(getDisplayName))
            .Concat(ProblemIf(Workers < 1, $"{getDisplayName(nameof(Workers))} is {Workers}: it must be at least 1"))
            .Concat(ProblemIf(LivenessCheckInterval < 0, $"{interval} is {LivenessCheckInterval}: it must be at least 0"))
            .Strict();
    }

    internal Seq<NodeId> Nodes => toSeq(Configuration.MemberSet.Union(NewMembers));

    /// <summary>Whether an order of the ids decides something: which node founds the cluster, or wins an early pre-vote.</summary>
    internal bool DependsOnOrderOfIds => StartsBlank || ModelRefusedConnections;

    private ClusterConfiguration FullConfiguration => new ClusterConfiguration.Simple(Configuration.MemberSet.Union(NewMembers), []);

    private Seq<string> FindDiskProblems(Func<string, string> getDisplayName)
    {
        var blank = getDisplayName(nameof(StartsBlank));
        var wipes = getDisplayName(nameof(Bounds.Wipes));
        var voterCount = Configuration.MemberSet.Filter(Configuration.IsVoter).Count;
        return ProblemIf(Bounds.Wipes >= voterCount,
                $"{wipes} is {Bounds.Wipes}: it must be below the number of voters, {voterCount}, or they found a new cluster")
            .Concat(ProblemIf(Bounds.Returns > 0 && Bounds.Wipes == 0,
                $"{getDisplayName(nameof(Bounds.Returns))} is {Bounds.Returns}, but {wipes} is 0: only a removed disk can return"))
            .Concat(ProblemIf(StartsBlank && Bounds.Discoveries == 0,
                $"{getDisplayName(nameof(Bounds.Discoveries))} is 0: with {blank} it must be at least 1, or no cluster is founded"))
            .Concat(ProblemIf(StartsBlank && !InitialPersistentStates.IsEmpty,
                $"{blank} and {getDisplayName(nameof(InitialPersistentStates))} exclude each other: choose one"));
    }

    private static Seq<NodeId> GetAffectedNodes(MembershipChange change) =>
        change is MembershipChange.Remove(var node) ? Seq1(node) : change.NamedMembers;

    private Seq<string> FindUnknownNodes(string option, Seq<NodeId> nodes) => nodes.Distinct()
        .Filter(node => !Nodes.Exists(known => known == node))
        .Map(node => $"{option} contains {node}, which is neither a member nor a new member").Strict();

    private static Seq<string> ProblemIf(bool isProblem, FormattableString description) =>
        isProblem ? Seq1(TextFormat.Invariant(description)) : [];
}

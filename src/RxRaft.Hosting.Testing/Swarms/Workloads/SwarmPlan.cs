using LanguageExt;
using RxRaft.Protocol;
using static LanguageExt.Prelude;

namespace RxRaft.Testing;

/// <summary>The plan of one simulation of a <see cref="WorkloadSwarm{TState}"/>. It is derived from a seed.</summary>
/// <param name="Options">The cluster with its settings, and the faults of network, storage and clocks.</param>
/// <param name="Kinds">The kinds of faults to inject.</param>
/// <param name="StepCount">The number of steps, most of which begin with a fault.</param>
/// <param name="ClientCount">The number of clients.</param>
/// <remarks>
/// Groce et al., <i>Swarm Testing</i>, 2012: runs that each omit some kinds of faults find more defects than runs that all
/// have a little of every kind.
/// </remarks>
internal sealed record SwarmPlan(SimulatedClusterOptions Options, FaultSet Kinds, int StepCount, int ClientCount)
{
    private static readonly int DefaultMaxSessions = Limits.Default.MaxSessions;
    private static readonly Seq<int> ClusterSizes = Seq(3, 5, 3, 5, 4, 7, 2, 6, 1);

    /// <summary>The probability that the state serializer loses data in a snapshot, from 0 to 1. In most plans it is 0.</summary>
    public double SerializerLossProbability { get; init; }

    /// <summary>Whether one more client sends streams of commands, whose order is checked.</summary>
    public bool HasStreams { get; init; }

    /// <summary>The number of subscribers of the change feed, which move between the nodes.</summary>
    public int SubscriberCount { get; init; }

    /// <summary>The request timeout of all nodes; null if they have none. With one, clients also make single attempts.</summary>
    public TimeSpan? RequestTimeout { get; init; }

    /// <summary>The shortest lifetime of idempotency keys at any node; null if the clients use no keys.</summary>
    public TimeSpan? KeyLifetime { get; init; }

    /// <summary>The wait for a preferred leader at all nodes; null if they have the same priority.</summary>
    public TimeSpan? PreferredLeaderDelay { get; init; }

    /// <summary>Whether messages and queues are tiny, such as one entry for each append.</summary>
    public bool HasSmallLimits => Options.Protocol.Limits with { MaxSessions = DefaultMaxSessions } != Limits.Default;

    /// <summary>The longest time in which the cluster must recover after the last fault.</summary>
    public TimeSpan RecoveryTimeout => TimeSpan.FromSeconds(3)
        + 10 * Options.Protocol.MaxElectionTimeout * (Kinds.Has(Faults.TimeoutChange) ? BareNodes.MaxTimeoutFactor : 1);

    /// <summary>Creates the plan of a seed. It is the same in every process.</summary>
    /// <remarks>The order of the random choices determines the plans of all seeds: a change gives other plans.</remarks>
    public static SwarmPlan FromSeed(ulong seed)
    {
        var random        = new SeededRandom(~seed);
        var kinds    = AddMachineFaults(ChooseFaultKinds(random), seed);
        var size          = ClusterSizes[random.NextInt(ClusterSizes.Count)];
        var isStorageSlow = random.NextBool(0.3);
        var settings      = ChooseProtocol(random);
        var canFillUp     = kinds.Has(Faults.FullDisk);
        var options       = SimulatedClusterOptions.Create(size, seed) with
        {
            BatchLimits = BatchPlanner.SwarmLimits,
            SkipIdleTime = false,       // the simulation decides when to skip: see DistantTimers
            NewMembers    = kinds.Has(Faults.MemberChange) ? [.. CreateNewMembers(size, random.NextInt(3))] : [],
            Network       = ChooseNetworkFaults(random),
            Storage       = (isStorageSlow ? StorageFaults.Slow : ChooseStorageFaults(random)) with { CanFillUp = canFillUp },
            MaxClockDrift = settings.ClockDriftBound,
            Protocol      = settings with
            {
                Limits = settings.Limits with { MaxSessions = ChooseMaxSessions(seed) },
                SessionLifetime = ChooseSessionLifetime(seed),
                MinTerm = ChooseMinTerm(seed),
            },
            CustomizeProtocol = ChooseProtocolCustomization(seed),
        };
        var (stepCount, clientCount) = (6 + random.NextInt(15), 1 + random.NextInt(6));
        var plan = new SwarmPlan(options, kinds.With(Faults.LostDisk, random.NextBool(0.25)), stepCount, clientCount)
        {
            HasStreams = new SeededRandom(seed ^ 0x57E4A).NextBool(0.25),
        };
        return AddDeployments(plan)
            .ChooseCatchUpLimits(seed)
            .ChooseStateChecks(seed)
            .ChooseRestarts(seed)
            .ChooseDamage(seed)
            .ChooseRequestTimeout(seed)
            .ChooseSubscribers(seed)
            .ChooseKeys(seed)
            .ChoosePriorities(seed);
    }

    /// <summary>
    /// Returns the plan in one line, such as <c>5 nodes, 2 new members, 4 clients; 12 steps with faults (crash, pause); ...</c>.
    /// </summary>
    public override string ToString()
    {
        var (network, storage, settings) = (Options.Network, Options.Storage, Options.Protocol);
        var hasUniformLimits = Options.Configuration.MemberSet.ForAll(node => Options.CustomizeProtocol(node, settings) == settings);
        return TextFormat.Invariant(
            $"{Options.Configuration.Members.Count} nodes, {Options.NewMembers.Count} new members, {ClientCount} clients; ")
            + TextFormat.Invariant($"{StepCount} steps with faults ({Kinds}); ")
            + TextFormat.Invariant($"network latency up to {network.MaxLatency.TotalMilliseconds:0} ms, ")
            + TextFormat.Invariant($"loss {network.LossProbability:0.00}, duplicates {network.DuplicationProbability:0.00}, ")
            + TextFormat.Invariant($"reordered {network.ReorderingProbability:0.00}; ")
            + TextFormat.Invariant($"storage latency up to {storage.MaxLatency.TotalMilliseconds:0.0} ms; ")
            + TextFormat.Invariant($"clock drift {Options.MaxClockDrift:0.00}; ")
            + TextFormat.Invariant($"election timeout {settings.MinElectionTimeout.TotalMilliseconds:0}-")
            + TextFormat.Invariant($"{settings.MaxElectionTimeout.TotalMilliseconds:0} ms, ")
            + TextFormat.Invariant($"heartbeats every {settings.HeartbeatInterval.TotalMilliseconds:0} ms, ")
            + TextFormat.Invariant($"snapshots every {settings.Snapshots.Entries} entries")
            + (Options.Origin is ClusterOrigin.Blank ? ", blank storage" : "")
            + (SerializerLossProbability == 0 ? "" : ", unreliable serializer")
            + (settings.StateCheckInterval == ProtocolOptions.Paper.StateCheckInterval ? "" : ", frequent state checks")
            + (HasStreams ? ", streams of commands" : "")
            + (SubscriberCount > 0 ? ", subscribers of the change feed" : "")
            + (RequestTimeout is { } timeout ? TextFormat.Invariant($", request timeout {timeout.TotalMilliseconds:0} ms") : "")
            + (KeyLifetime is { } lifetime ? TextFormat.Invariant($", keys for {lifetime.TotalMilliseconds:0} ms") : "")
            + (PreferredLeaderDelay is { } delay ? TextFormat.Invariant($", preferred leaders after {delay.TotalMilliseconds:0} ms") : "")
            + (settings.UseLeaseReads ? ", lease reads" : "")
            + (settings.ForwardProposals ? "" : ", no forwarding")
            + (HasSmallLimits ? ", small limits" : "")
            + (settings.Limits.MaxSessions == DefaultMaxSessions
                ? "" : TextFormat.Invariant($", {settings.Limits.MaxSessions} sessions"))
            + (settings.SessionLifetime == ProtocolOptions.Paper.SessionLifetime
                ? "" : TextFormat.Invariant($", sessions expire after {settings.SessionLifetime.TotalMilliseconds:0} ms"))
            + (settings.MinTerm is null ? "" : ", terms that follow the clock")
            + (hasUniformLimits ? "" : ", different limits on some nodes");
    }

    /// <summary>Adds deployments and their mistakes to half of the plans.</summary>
    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private static SwarmPlan AddDeployments(SwarmPlan plan)
    {
        var (options, random) = (plan.Options, new SeededRandom(plan.Options.Seed ^ 0xDE9107));
        if (random.NextBool(0.5)) return plan;

        var size = options.Configuration.Members.Count;
        var faults = plan.Kinds
            .With(Faults.LibraryUpgrade, random.NextBool(0.15))
            .With(Faults.TimeoutChange, random.NextBool(0.5))
            .With(Faults.ScaleUp, random.NextBool(0.5) && size <= 3)
            .With(Faults.DetachedDisks, random.NextBool(0.6) && !plan.Kinds.HasAny(Faults.MemberChange, Faults.LostDisk))
            .With(Faults.OutdatedDisk, random.NextBool(0.7) && plan.Kinds.Has(Faults.LostDisk));
        var spareCount = Faults.ScaleUp.CountSpareNodes(size);
        return plan with
        {
            Kinds = faults,
            Options = options with
            {
                Origin     = random.NextBool(0.4) ? ClusterOrigin.Blank : ClusterOrigin.Bootstrapped,
                NewMembers = faults.Has(Faults.ScaleUp) ? [.. CreateNewMembers(size, spareCount)] : options.NewMembers,
            },
        };
    }

    private static Set<Ascending<NodeId>, NodeId> CreateNewMembers(int size, int count) =>
        NodeSet.From(Range(size + 1, count).Map(id => new NodeId((ulong)id)));

    private static FaultSet ChooseFaultKinds(SeededRandom random) => FaultSet.None
            .With(Faults.Isolation, random.NextBool(0.6))
            .With(Faults.OneWayPartition, random.NextBool(0.4))
            .With(Faults.PowerOff, random.NextBool(0.6))
            .With(Faults.CrashWithinStep, random.NextBool(0.5))
            .With(Faults.Pause, random.NextBool(0.4))
            .With(Faults.MemberChange, random.NextBool(0.4))
            .With(Faults.LeadershipTransfer, random.NextBool(0.4));

    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private static FaultSet AddMachineFaults(FaultSet kinds, ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x51EE9);
        var chosen = kinds
            .With(Faults.Suspend, random.NextBool(0.25))
            .With(Faults.FullDisk, random.NextBool(0.25))
            .With(Faults.StalledApply, random.NextBool(0.15))
            .With(Faults.RefusedConnections, random.NextBool(0.35))
            .With(Faults.BusyLinks, new SeededRandom(seed ^ 0xB5711).NextBool(0.15))
            .With(Faults.SlowDisk, random.NextBool(0.15));
        return chosen.With(Faults.LowDisk, chosen.Has(Faults.FullDisk)).With(Faults.KillProcess, chosen.Has(Faults.RefusedConnections));
    }

    private static NetworkFaults ChooseNetworkFaults(SeededRandom random)
    {
        if (random.NextBool(0.25)) return NetworkFaults.None;
        if (random.NextBool(0.3)) return NetworkFaults.Unreliable;

        return new()
        {
            MinLatency = TimeSpan.FromMilliseconds(0.2),
            MaxLatency = random.NextBetween(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(40)),
            LossProbability = random.NextBool(0.5) ? 0 : random.NextBetween(0, 0.25),
            DuplicationProbability = random.NextBool(0.5) ? 0 : random.NextBetween(0, 0.25),
            ReorderingProbability = random.NextBool(0.5) ? 0 : random.NextBetween(0, 0.4),
            MaxReorderingDelay = random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(900)),
        };
    }

    private static StorageFaults ChooseStorageFaults(SeededRandom random) => random.NextBool(0.5)
        ? StorageFaults.None
        : new()
        {
            MinLatency = TimeSpan.FromMilliseconds(0.1),
            MaxLatency = random.NextBetween(TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(30)),
        };

    private static ProtocolOptions ChooseProtocol(SeededRandom random)
    {
        var minElectionTimeout = random.NextBetween(TimeSpan.FromMilliseconds(150), TimeSpan.FromMilliseconds(400));
        var hasSmallLimits     = random.NextBool(0.4);
        return ProtocolOptions.Paper with
        {
            MinElectionTimeout = minElectionTimeout,
            MaxElectionTimeout = minElectionTimeout
                + random.NextBetween(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300)),
            HeartbeatInterval  = minElectionTimeout / (1.6 + random.NextInt(7)),    // the longest causes a settings warning
            ClockDriftBound    = random.NextInt(3) switch { 0 => 0.02, 1 => 0.05, _ => 0.2 },
            ForwardProposals   = random.NextBool(0.75),
            UseLeaseReads         = random.NextBool(0.3),
            Snapshots          = random.NextBool(0.6) ? ChooseSnapshotPolicy(random) : SnapshotPolicy.Default,
            Limits             = hasSmallLimits ? ChooseLimits(random) : Limits.Default,
        };
    }

    /// <summary>Chooses whether the serializer is unreliable, and whether the nodes compare their states during the simulation.</summary>
    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private SwarmPlan ChooseStateChecks(ulong seed)
    {
        var random   = new SeededRandom(seed ^ 0xD16E57);
        var interval = random.NextBool(0.3)
            ? random.NextBetween(TimeSpan.FromSeconds(0.7), TimeSpan.FromSeconds(2))
            : Options.Protocol.StateCheckInterval;

        // With a check at every heartbeat, followers would always be one commit behind, and the final agreement would never come.
        if (Kinds.Has(Faults.TimeoutChange) && interval <= Options.Protocol.HeartbeatInterval * BareNodes.MaxTimeoutFactor)
            interval *= 2;
        return this with
        {
            Options = Options with { Protocol = Options.Protocol with { StateCheckInterval = interval } },
            SerializerLossProbability = random.NextBool(0.2) ? random.NextBetween(0.05, 0.5) : 0,
        };
    }

    /// <summary>Chooses whether leaders soon stop keeping entries for followers that catch up. Uses its own random numbers.</summary>
    private SwarmPlan ChooseCatchUpLimits(ulong seed)
    {
        var (random, policy) = (new SeededRandom(seed ^ 0xCA7C4), Options.Protocol.Snapshots);
        if (policy == SnapshotPolicy.Default || random.NextBool(0.3)) return this;

        var limited = policy with
        {
            MaxCatchUpBytes = 1 + random.NextInt(4_000),
            MinCatchUpBytesPerSecond = 1 + random.NextInt(4_000),
            CatchUpGracePeriod = random.NextBetween(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1)),
        };
        return this with { Options = Options with { Protocol = Options.Protocol with { Snapshots = limited } } };
    }

    /// <summary>Chooses whether nodes shut down, and whether they get a new program. Uses its own random numbers.</summary>
    private SwarmPlan ChooseRestarts(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x1E7E15);
        return this with { Kinds = Kinds.With(Faults.Upgrade, random.NextBool(0.2)).With(Faults.Stop, random.NextBool(0.25)) };
    }

    /// <summary>Chooses whether snapshots are damaged, if another node always has their content. Uses its own random numbers.</summary>
    private SwarmPlan ChooseDamage(ulong seed)
    {
        var keepsOtherCopies = Options.Configuration.Members.Count >= 3
            && !Kinds.HasAny(Faults.LostDisk, Faults.DetachedDisks, Faults.Upgrade, Faults.MemberChange);
        var isChosen = new SeededRandom(seed ^ 0xDA3A6E).NextBool(0.6);
        return this with { Kinds = Kinds.With(Faults.DamagedSnapshot, keepsOtherCopies && isChosen) };
    }

    /// <summary>Chooses a timeout that ends requests before their clients give up. Uses its own random numbers.</summary>
    private SwarmPlan ChooseRequestTimeout(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x713E07);
        if (!random.NextBool(0.25)) return this;

        // Without faults, a first command needs four writes in sequence: at the leader and a follower, for its session and for itself.
        var shortest = TimeSpan.FromMilliseconds(30) + 4 * Options.Storage.MaxLatency;
        var timeout = random.NextBetween(shortest, TimeSpan.FromMilliseconds(600));
        return Customize(node => node with { RequestTimeout = timeout }) with { RequestTimeout = timeout };
    }

    /// <summary>Chooses keys that expire while attempts are delayed, and sometimes fill their table. Uses its own random numbers.</summary>
    private SwarmPlan ChooseKeys(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x1D3907);
        if (!random.NextBool(0.3)) return this;

        var lifetime = random.NextBetween(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(random.NextBool(0.7) ? 400 : 1_500));
        var factorOfEvenNodes = random.NextBool(0.5) ? 1 : 2 + random.NextInt(20);
        var maxKeys = random.NextBool(0.3) ? 1 + random.NextInt(6) : Limits.Default.MaxIdempotencyKeys;
        var plan = Customize(node => node with
        {
            Protocol = node.Protocol with
            {
                IdempotencyKeyLifetime = node.Id.Value % 2 == 0 ? lifetime * factorOfEvenNodes : lifetime,
                Limits = node.Protocol.Limits with { MaxIdempotencyKeys = maxKeys },
            },
        });
        return plan with { KeyLifetime = lifetime };
    }

    /// <summary>Chooses subscribers of the change feed, and windows that they often leave. Uses its own random numbers.</summary>
    private SwarmPlan ChooseSubscribers(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0xFEED);
        if (!random.NextBool(0.25)) return this;

        var size = random.NextBool(0.7) ? 1 + random.NextInt(3) : Limits.Default.MaxFeedCommands;
        var plan = Customize(node => node with
        {
            Protocol = node.Protocol with { Limits = node.Protocol.Limits with { MaxFeedCommands = size + (int)node.Id.Value - 1 } },
        });
        return plan with { SubscriberCount = 1 + random.NextInt(3) };
    }

    /// <summary>Chooses priorities from 0 to 3, and a wait that ends during the faults. Uses its own random numbers.</summary>
    private SwarmPlan ChoosePriorities(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x9210217);
        if (!random.NextBool(0.25)) return this;

        var delay = random.NextBetween(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(400));
        var plan = Customize(node => node with
        {
            Protocol = node.Protocol with
            {
                LeaderPriority = new SeededRandom(Randomness.Combine(seed, node.Id.Value, 0x9210217)).NextInt(4),
                PreferredLeaderDelay = delay,
            },
        });
        return plan with { PreferredLeaderDelay = delay };
    }

    private SwarmPlan Customize(Func<RaftNodeOptions, RaftNodeOptions> change) =>
        this with { Options = Options with { CustomizeNode = node => change(Options.CustomizeNode(node)) } };

    private static SnapshotPolicy ChooseSnapshotPolicy(SeededRandom random) =>
        new() { Entries = 1 + random.NextInt(24), Bytes = 500 + random.NextInt(4_000), TrailingEntries = random.NextInt(8) };

    /// <summary>
    /// Chooses the session limit. In half of the plans it is so low that the sessions of the nodes replace each other.
    /// </summary>
    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private static int ChooseMaxSessions(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x5E5510);
        return random.NextBool(0.5) ? 1 + random.NextInt(4) : DefaultMaxSessions;
    }

    /// <summary>Real nodes skip terms in their first election after a start. So do the simulated ones in half of the plans.</summary>
    private static ulong? ChooseMinTerm(ulong seed) => new SeededRandom(seed ^ 0x7E23).NextBool(0.5) ? 1 : null;

    /// <summary>Chooses the lifetime of sessions. In a third of the plans it is so short that they expire during a fault.</summary>
    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private static TimeSpan ChooseSessionLifetime(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x11FE71);
        return random.NextBool(0.33)
            ? random.NextBetween(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2))
            : ProtocolOptions.Paper.SessionLifetime;
    }

    /// <summary>
    /// Chooses nodes that reject commands which other nodes accept, because their limit is lower. Most plans have none.
    /// </summary>
    /// <remarks>Uses its own random numbers, so that the rest of the plan does not depend on them.</remarks>
    private static Func<NodeId, ProtocolOptions, ProtocolOptions> ChooseProtocolCustomization(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0xD1FFE2);
        if (!random.NextBool(0.2)) return (_, settings) => settings;

        var (remainder, maxCommandBytes) = ((ulong)random.NextInt(3), 9 + random.NextInt(8));
        return (node, settings) => node.Value % 3 == remainder
            ? settings with { Limits = settings.Limits with { MaxCommandBytes = maxCommandBytes } }
            : settings;
    }

    private static Limits ChooseLimits(SeededRandom random) => new()
    {
        MaxAppendBytes      = 40 + random.NextInt(400),
        MaxInflightAppends  = 1 + random.NextInt(4),
        MaxInflightBytes    = 100 + random.NextInt(2_000),
        MaxPendingProposals = 4 + random.NextInt(12),
        MaxPendingReads     = 2 + random.NextInt(8),
        MaxBacklogBytes     = 200 + random.NextInt(3_000),
        SnapshotChunkBytes  = 20 + random.NextInt(200),
        MaxInflightChunks   = 1 + random.NextInt(4),
        MaxPromotionLag     = 1 + random.NextInt(16),
    };
}

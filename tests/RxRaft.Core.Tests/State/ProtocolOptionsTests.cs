using System.Globalization;

namespace RxRaft.Tests;

/// <summary>The default settings, and the problems and warnings that a node reports when it starts.</summary>
public class ProtocolOptionsTests
{
    private const string AddItself = ": add it to the list, and it joins the others by itself";

    private static readonly ProtocolOptions Defaults = ProtocolOptions.Paper;

    [Theory]
    [InlineData(0)]
    [InlineData(25)]
    public void Session_lifetime_must_be_above_0_and_at_most_one_day(int hours) => Assert.Matches(
        "^SessionLifetime is .*: it must be above 0 ms and at most one day$",
        Assert.Single((Defaults with { SessionLifetime = TimeSpan.FromHours(hours) }).FindProblems()));

    [Fact]
    public void Settings_of_the_state_checks_must_not_be_negative() => Assert.Equal(
        ["StateCheckInterval is -1.0 ms: it must be at least 0 ms", "Snapshots.MaxVerifiedBytes is -1: it must be at least 0"],
        (Defaults with { StateCheckInterval = Ms(-1), Snapshots = new() { MaxVerifiedBytes = -1 } }).FindProblems().ToArray());

    [Fact]
    public void Defaults_are_valid()
    {
        Assert.Empty(Defaults.FindProblems(S1, ClusterOf(3)));
        Assert.Empty(Defaults.Warnings);
    }

    [Fact]
    public void Default_timeouts_tolerate_busy_computers()
    {
        var settings = ProtocolOptions.Default;

        Assert.Equal(
            (Ms(1_000), Ms(2_000), Ms(100)),
            (settings.MinElectionTimeout, settings.MaxElectionTimeout, settings.HeartbeatInterval));
        Assert.Equal(settings, ProtocolOptions.Paper.WithElectionTimeout(Ms(1_000)));
        Assert.Empty(settings.FindProblems(S1, ClusterOf(3)) + settings.Warnings);
    }

    [Fact]
    public void Preset_has_the_timeouts_of_the_Raft_paper() =>
        Assert.Equal(
            (Ms(150), Ms(300), Ms(50)),
            (Defaults.MinElectionTimeout, Defaults.MaxElectionTimeout, Defaults.HeartbeatInterval));

    [Fact]
    public void Defaults_are_those_of_the_readme()
    {
        var (limits, snapshots) = (Defaults.Limits, Defaults.Snapshots);

        Assert.Equal((0.05, true, false), (Defaults.ClockDriftBound, Defaults.ForwardProposals, Defaults.UseLeaseReads));
        Assert.Equal((50_000, 67_108_864L, 1_000), (snapshots.Entries, snapshots.Bytes, snapshots.TrailingEntries));
        Assert.Equal(
            (262_144, 64, 4_194_304L, 1_048_576),
            (limits.MaxAppendBytes, limits.MaxInflightAppends, limits.MaxInflightBytes, limits.MaxCommandBytes));
        Assert.Equal(
            (16_384, 67_108_864L, 16_384), (limits.MaxPendingProposals, limits.BacklogLimit, limits.MaxPendingReads));
        Assert.Equal(
            (65_536, 256, 1_024, 128),
            (limits.SnapshotChunkBytes, limits.MaxInflightChunks, limits.MaxSessions, limits.MaxPromotionLag));
    }

    [Fact]
    public void Values_at_the_limits_are_valid()
    {
        var settings = Defaults with
        {
            MaxElectionTimeout = TimeSpan.FromDays(1),
            ClockDriftBound = 0,
            Snapshots = new() { Entries = 1, Bytes = 1, TrailingEntries = 0 },
        };

        Assert.Empty(settings.FindProblems(S1, ClusterOf(1)));
    }

    [Theory]
    [InlineData(0, 300, 50, "MinElectionTimeout is 0.0 ms: it must be above 0 ms")]
    [InlineData(-1, 300, 50, "MinElectionTimeout is -1.0 ms: it must be above 0 ms")]
    [InlineData(150, 150, 50,
        "MaxElectionTimeout is 150.0 ms: "
        + "it must be above MinElectionTimeout, 150.0 ms, because equal timeouts lead to repeated split votes (§3.4)")]
    [InlineData(150, 149.5, 50,
        "MaxElectionTimeout is 149.5 ms: "
        + "it must be above MinElectionTimeout, 150.0 ms, because equal timeouts lead to repeated split votes (§3.4)")]
    [InlineData(150, 86_400_001, 50, "MaxElectionTimeout is 86400001.0 ms: it must be at most one day")]
    [InlineData(150, 300, 0, "HeartbeatInterval is 0.0 ms: it must be above 0 ms")]
    [InlineData(150, 300, 150,
        "HeartbeatInterval is 150.0 ms: "
        + "it must be below MinElectionTimeout, 150.0 ms, because followers would start elections between heartbeats")]
    [InlineData(150, 300, 151.25,
        "HeartbeatInterval is 151.25 ms: "
        + "it must be below MinElectionTimeout, 150.0 ms, because followers would start elections between heartbeats")]
    public void Invalid_timeouts_are_reported_with_their_value(
        double min, double max, double heartbeat, string problem)
    {
        var settings = Defaults with
        {
            MinElectionTimeout = Ms(min),
            MaxElectionTimeout = Ms(max),
            HeartbeatInterval = Ms(heartbeat),
        };

        Assert.Contains(problem, settings.FindProblems(S1, ClusterOf(3)));
    }

    [Theory]
    [InlineData(-0.25, "ClockDriftBound is -0.25: it must be at least 0 and below 1")]
    [InlineData(1.0, "ClockDriftBound is 1: it must be at least 0 and below 1")]
    [InlineData(double.NaN, "ClockDriftBound is NaN: it must be at least 0 and below 1")]
    public void Invalid_clock_drift_is_reported_with_its_value(double drift, string problem) =>
        Assert.Equal(problem, Assert.Single((Defaults with { ClockDriftBound = drift }).FindProblems(S1, ClusterOf(3))));

    public static TheoryData<ClusterConfiguration, string> Clusters => new()
    {
        { Simple([], [S1]), "Voters is empty: a cluster needs at least one voter" },
        { Simple([S1, S2], [S2, S3]), "Voters and Learners both contain S2: a node is either voter or learner" },
        { Simple([S2, S3], []), "This node is S1, which is not a member of the cluster (voters S2 S3)" + AddItself },
        { Joint([], [S1]), "OldVoters is empty: a cluster needs at least one voter" },
        { Joint([S1], []), "NewVoters is empty: a cluster needs at least one voter" },
        { Joint([S2], [S3]), "This node is S1, which is not a member of the cluster (voters S2 and S3)" + AddItself },
        {
            new ClusterConfiguration.Joint(NodeSet.Of(S1), NodeSet.Of(S1, S3), NodeSet.Of(S3)),
            "NewVoters and Learners both contain S3: a node is either voter or learner"
        },
    };

    [Theory, MemberData(nameof(Clusters))]
    public void Invalid_cluster_is_reported(ClusterConfiguration cluster, string problem) =>
        Assert.Equal(problem, Assert.Single(Defaults.FindProblems(S1, cluster)));

    [Fact]
    public void Old_voter_may_become_a_learner() =>
        Assert.Empty(Defaults.FindProblems(S1, new ClusterConfiguration.Joint(NodeSet.Of(S1, S2), NodeSet.Of(S1), NodeSet.Of(S2))));

    [Theory]
    [InlineData(0)]
    [InlineData(-3)]
    public void Limits_that_are_not_positive_are_reported_with_their_value(int value)
    {
        var settings = Defaults with
        {
            Limits = new()
            {
                MaxAppendBytes = value,
                MaxInflightAppends = value,
                MaxInflightBytes = value,
                MaxCommandBytes = value,
                MaxPendingProposals = value,
                MaxBacklogBytes = value,
                MaxPendingReads = value,
                SnapshotChunkBytes = value,
                MaxInflightChunks = value,
                MaxSessions = value,
                MaxPromotionLag = value,
            },
            Snapshots = new() { Entries = value, Bytes = value, TrailingEntries = -1 },
        };

        var problems = settings.FindProblems(S1, ClusterOf(3));

        Assert.Equal(14, problems.Count);
        Assert.Contains($"MaxAppendBytes is {value}: it must be above 0", problems);
        Assert.Contains($"Snapshots.Bytes is {value}: it must be above 0", problems);
        Assert.Contains("Snapshots.TrailingEntries is -1: it must be at least 0", problems);
    }

    [Fact]
    public void All_problems_are_reported_at_once()
    {
        var settings = new ProtocolOptions
        {
            MinElectionTimeout = Ms(0),
            MaxElectionTimeout = Ms(-1),
            HeartbeatInterval = Ms(0),
            ClockDriftBound = 2,
            Seed = null,
        };

        Assert.Equal(7, settings.FindProblems(S1, Simple([], [])).Count);
    }

    [Theory]
    [InlineData(75, false)]
    [InlineData(75.001, true)]
    public void Heartbeat_interval_above_half_of_the_minimum_timeout_causes_a_warning(double heartbeat, bool warned)
    {
        var settings = Defaults with { HeartbeatInterval = Ms(heartbeat) };

        Assert.Equal(warned, !settings.Warnings.IsEmpty);
        Assert.Empty(settings.FindProblems(S1, ClusterOf(3)));
    }

    [Fact]
    public void Node_reports_warnings_when_it_starts()
    {
        var settings = Defaults with { HeartbeatInterval = Ms(125) };

        var boot = FoundedCluster.Boot(S1, ClusterOf(3), settings);

        Assert.Equal(
            "Warning: HeartbeatInterval is 125.0 ms, more than half of MinElectionTimeout, 150.0 ms: "
            + "a single lost heartbeat can cause an election",
            boot.GetReason<Reason.SettingsWarning>().ToString());
    }

    [Fact]
    public void Omitted_settings_have_their_default_values()
    {
        Assert.Equal(SnapshotPolicy.Default, new SnapshotPolicy());
        Assert.Equal(67_108_864L, new SnapshotPolicy().Bytes);
        Assert.Equal(ProtocolOptions.Default, new());
    }

    [Theory]
    [InlineData(0, 150)]
    [InlineData(0.05, 142.5)]
    [InlineData(0.5, 75)]
    public void Lease_duration_is_the_minimum_election_timeout_minus_the_clock_drift(double drift, double lease) =>
        Assert.Equal(Ms(lease), (Defaults with { ClockDriftBound = drift }).LeaseDuration);

    [Fact]
    public void Texts_are_the_same_in_every_culture()
    {
        var settings = Defaults with { HeartbeatInterval = Ms(151.25) };
        var before = CultureInfo.CurrentCulture;
        try
        {
            CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = "," } };
            Assert.Contains("151.25 ms", Assert.Single(settings.FindProblems(S1, ClusterOf(3))));
            Assert.Contains("0.5 ms", new MonotonicTime(Ms(0.5)).ToString());
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    [Fact]
    public void Memory_limits_that_are_set_replace_the_defaults()
    {
        var limits = new Limits { MaxBacklogBytes = 1, MaxFeedBytes = 2, MaxIdempotencyBytes = 3 };

        Assert.Equal((1, 2, 3), (limits.BacklogLimit, limits.FeedLimit, limits.IdempotencyLimit));
    }

    private static ClusterConfiguration.Simple Simple(NodeId[] voters, NodeId[] learners) =>
        new(NodeSet.From(voters), NodeSet.From(learners));
}

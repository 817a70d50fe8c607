using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A node does not start with invalid options. The message names each of them with its value.</summary>
public sealed class RaftNodeOptionsTests
{
    private static readonly ProtocolOptions ValidSettings = NodeHarness.SeededSettings;

    public static TheoryData<ProtocolOptions, string> InvalidSettings => new()
    {
        { ValidSettings with { HeartbeatInterval = Milliseconds(150) }, "HeartbeatInterval is 150.0 ms" },
        { ValidSettings with { HeartbeatInterval = Milliseconds(0) }, "HeartbeatInterval is 0.0 ms" },
        { ValidSettings with { MaxElectionTimeout = Milliseconds(150) }, "MaxElectionTimeout is 150.0 ms" },
        { ValidSettings with { MinElectionTimeout = Milliseconds(-1) }, "MinElectionTimeout is -1.0 ms" },
        { ValidSettings with { ClockDriftBound = 1 }, "ClockDriftBound is 1" },
        { ValidSettings with { ClockDriftBound = double.NaN }, "ClockDriftBound is NaN" },
    };

    [Theory]
    [MemberData(nameof(InvalidSettings))]
    public void Invalid_setting_is_reported_with_its_value(ProtocolOptions settings, string problem) =>
        Assert.Contains(problem, GetProblems(1, ClusterConfiguration.Of(1, 2, 3), settings), StringComparison.Ordinal);

    [Fact]
    public void All_problems_are_reported_together()
    {
        var problems = GetProblems(4, ClusterConfiguration.Of(1, 2, 3), ValidSettings with { HeartbeatInterval = Milliseconds(400) });

        Assert.Contains("HeartbeatInterval is 400.0 ms", problems, StringComparison.Ordinal);
        Assert.Contains("This node is S4", problems, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuration_without_this_node_is_rejected() =>
        Assert.Contains("This node is S4, which is not a member of the cluster (voters S1 S2 S3)",
            GetProblems(4, ClusterConfiguration.Of(1, 2, 3), ValidSettings), StringComparison.Ordinal);

    [Fact]
    public void Configuration_without_voters_is_rejected() =>
        Assert.Contains("Voters is empty", GetProblems(1, ClusterConfiguration.Of(), ValidSettings), StringComparison.Ordinal);

    [Fact]
    public void Configuration_with_a_duplicate_id_is_rejected() =>
        Assert.Contains("The voters contain S2 twice: each node must have its own id",
            Assert.Throws<ArgumentException>(() => ClusterConfiguration.Of(1, 2, 2)).Message, StringComparison.Ordinal);

    [Fact]
    public void Node_id_0_is_rejected_for_this_node_and_for_members()
    {
        var zero = new NodeId(0);
        var network = new InMemoryNetwork(ClusterConfiguration.Of(0, 1));

        Assert.Equal(
            "Id is S0: node ids start at 1; The configuration (voters S0 S1) contains S0: node ids start at 1",
            Assert.Throws<ArgumentException>(() => RaftNode.Start(new()
            {
                Id = zero,
                InitialConfiguration = ClusterConfiguration.Of(0, 1),
                Transport = network.Connect(zero),
                Storage = new InMemoryStorage(),
                Protocol = ValidSettings,
            })).Message);
        Assert.Equal("Id is S0: node ids start at 1",
            Assert.Throws<ArgumentException>(() => RaftNode.Join(new()
            {
                Id = zero,
                Transport = network.Connect(zero),
                Storage = new InMemoryStorage(),
                Protocol = ValidSettings,
            })).Message);
    }

    [Fact]
    public void Member_that_the_transport_does_not_know_is_rejected() =>
        Assert.Contains("S5, which the transport does not know",
            GetProblems(1, ClusterConfiguration.Of(1, 2, 5), ValidSettings), StringComparison.Ordinal);

    [Fact]
    public void Transport_of_another_node_is_rejected()
    {
        var network = new InMemoryNetwork(ClusterConfiguration.Of(1, 2));

        var exception = Assert.Throws<ArgumentException>(() => RaftNode.Start(new()
        {
            Id = new NodeId(1),
            InitialConfiguration = ClusterConfiguration.Of(1, 2),
            Transport = network.Connect(new NodeId(2)),
            Storage = new InMemoryStorage(),
        }));

        Assert.Contains("Id is S1, but the transport belongs to S2", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Options_that_were_copied_for_another_node_without_its_own_storage_are_refused()
    {
        var cluster = ClusterConfiguration.Of(1, 2);
        var network = new InMemoryNetwork(cluster);
        var options = new RaftNodeOptions
        {
            Id = new NodeId(1),
            InitialConfiguration = cluster,
            Transport = network.Connect(new NodeId(1)),
            Storage = new InMemoryStorage(),
        };
        await using var node = RaftNode.Start(options);

        var exception = Assert.Throws<ArgumentException>(() => RaftNode.Start(
            options with { Id = new NodeId(2), Transport = network.Connect(new NodeId(2)) }));

        Assert.Equal("Id is S2, but the storage belongs to S1", exception.Message);
    }

    [Fact]
    public void Heartbeat_interval_above_half_the_election_timeout_causes_a_warning()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3), ValidSettings with { HeartbeatInterval = Milliseconds(76) });
        var reasons = new List<Reason>();
        using var subscription = harness.Node.Transitions.Subscribe(transition => reasons.AddRange(transition.Reasons));

        var warning = Assert.Single(reasons.OfType<Reason.SettingsWarning>());
        Assert.StartsWith("HeartbeatInterval is 76.0 ms", warning.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limits_that_allow_messages_too_large_for_the_transport_are_rejected()
    {
        Assert.Equal(
            "MaxAppendBytes is 262144: its messages may have 395264 bytes, but the transport's MaxMessageBytes is 300000; "
            + "MaxCommandBytes is 1048576: its messages may have 1050624 bytes, but the transport's MaxMessageBytes is 300000",
            GetProblems(new LimitedTransport(300_000)));
        Assert.Contains(
            "SnapshotChunkBytes is 65536: its messages may have 67584 bytes, but the transport's MaxMessageBytes is 67583",
            GetProblems(new LimitedTransport(67_583)), StringComparison.Ordinal);

        await using var node = RaftNode.Start(new()
        {
            Id = new NodeId(1),
            InitialConfiguration = ClusterConfiguration.Of(1),
            Transport = new LimitedTransport(1_050_624),
            Storage = new InMemoryStorage(),
        });
    }

    [Fact]
    public async Task Limits_that_allow_messages_larger_than_a_TCP_frame_are_rejected()
    {
        await using var transport = TcpTransport.Start(
            new(new("Test"), new(1), new(System.Net.IPAddress.Loopback, 0)) { MaxFrameBytes = 1 << 20 });

        Assert.Equal(
            "MaxCommandBytes is 1048576: its messages may have 1050624 bytes, but the transport's MaxMessageBytes is 1048576",
            GetProblems(transport));
    }

    [Fact]
    public void Missing_arguments_and_options_are_rejected_by_name()
    {
        var (id, cluster) = (new NodeId(1), ClusterConfiguration.Of(1));
        var options = new RaftNodeOptions
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = new InMemoryNetwork(cluster).Connect(id),
            Storage = new InMemoryStorage(),
        };

        Assert.Throws<ArgumentNullException>("stateMachines", () => RaftNode.Start(options, null!));
        Assert.Throws<ArgumentNullException>("stateMachines", () => RaftNode.Join(options, null!));
        Assert.Throws<ArgumentException>(() => RaftNode.Start(options, (RaftStateMachine)null!));
        Assert.Throws<ArgumentNullException>("Transport", () => RaftNode.Start(options with { Transport = null! }));
        Assert.Throws<ArgumentNullException>("Storage", () => RaftNode.Start(options with { Storage = null! }));
        Assert.Throws<ArgumentNullException>("value", () => RaftNode.Start(options with { Protocol = null! }));
        Assert.Throws<ArgumentNullException>("Protocol.Limits", () => RaftNode.Start(
            options with { Protocol = ValidSettings with { Limits = null! } }));
        Assert.Throws<ArgumentNullException>("Protocol.Snapshots", () => RaftNode.Start(
            options with { Protocol = ValidSettings with { Snapshots = null! } }));
        Assert.Throws<ArgumentNullException>("options", () => RaftNode.Start(null!));
        Assert.Contains("InitialConfiguration is missing",
            Assert.Throws<ArgumentException>("options", () => RaftNode.Start(options with { InitialConfiguration = null })).Message,
            StringComparison.Ordinal);
        Assert.Throws<ArgumentNullException>("cluster", () => new InMemoryNetwork(null!));
    }

    /// <summary>Starts a node that must be rejected, and returns the message.</summary>
    private static string GetProblems(ulong id, ClusterConfiguration configuration, ProtocolOptions settings) =>
        GetProblems(new InMemoryNetwork(ClusterConfiguration.Of(1, 2, 3, 4)).Connect(new NodeId(id)), configuration, settings);

    private static string GetProblems(ITransport transport) => GetProblems(transport, ClusterConfiguration.Of(1), ValidSettings);

    private static string GetProblems(ITransport transport, ClusterConfiguration configuration, ProtocolOptions settings) =>
        Assert.Throws<ArgumentException>(() => RaftNode.Start(new()
        {
            Id = transport.NodeId,
            InitialConfiguration = configuration,
            Transport = transport,
            Storage = new InMemoryStorage(),
            Protocol = settings,
        })).Message;

    private static TimeSpan Milliseconds(double value) => TimeSpan.FromMilliseconds(value);

    /// <summary>The transport of S1, which sends nothing and has a maximum message size.</summary>
    private sealed class LimitedTransport(long maxMessageBytes) : ITransport
    {
        public NodeId NodeId => new(1);

        public IObservable<Seq<Input.Receive>> Received => System.Reactive.Linq.Observable.Never<Seq<Input.Receive>>();

        public long MaxMessageBytes => maxMessageBytes;

        public bool IsKnownNode(NodeId node) => node == NodeId;

        public void Send(NodeId to, RaftMessage message) { }
    }
}

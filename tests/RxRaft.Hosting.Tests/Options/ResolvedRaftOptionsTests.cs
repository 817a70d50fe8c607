using System.Net;
using System.Threading;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

public sealed class ResolvedRaftOptionsTests
{
    [Theory]
    [InlineData("kv-0", 1)]
    [InlineData("kv-2.kv.default.svc.cluster.local", 3)]
    [InlineData("key-value-11", 12)]
    public void Node_id_can_be_derived_from_the_number_in_the_host_name(string hostName, int id) =>
        Assert.Equal(new NodeId((ulong)id), Resolve(hostName, ("Id", null), ("IdFromHostName", "true")).NodeId);

    [Fact]
    public void Application_can_derive_the_node_id_of_any_host_name() =>
        Assert.Equal(
            (new NodeId(3), null),
            (RaftOptions.GetIdFromHostName("kv-2.kv.default"), RaftOptions.GetIdFromHostName("laptop")));

    [Fact]
    public void Options_that_must_not_be_null_are_named()
    {
        var options = new RaftOptions
        {
            Listen = null!,
            Peers = null!,
            Storage = null!,
            Transport = null!,
            Health = null!,
            Journal = new() { Directory = null! },
        };

        var names = ResolvedRaftOptions.Resolve(options, "").FailToSeq().Map(problem => problem.Split(" is null: ")[0]);

        Assert.Equal("Listen Peers Storage Transport Health Journal:Directory", string.Join(' ', names));
    }

    [Fact]
    public void Peers_have_IP_addresses_or_DNS_names_and_are_the_first_members()
    {
        var resolved = Resolve("", ("AllowPlaintext", "true"),
            ("Peers:2", "kv-1.kv:7002"), ("Peers:3", "10.0.0.3:7003"), ("Peers:12", "[fd00::4]:7004"));

        Assert.Equal(new DnsEndPoint("kv-1.kv", 7002), resolved.Transport.Peers[new NodeId(2)]);
        Assert.Equal(IPEndPoint.Parse("10.0.0.3:7003"), resolved.Transport.Peers[new NodeId(3)]);
        Assert.Equal(IPEndPoint.Parse("[fd00::4]:7004"), resolved.Transport.Peers[new NodeId(12)]);
        Assert.Equal(ClusterConfiguration.Of(1, 2, 3, 11, 12), resolved.InitialConfiguration);
    }

    [Fact]
    public void Joining_node_has_no_initial_configuration_and_need_not_be_among_the_peers()
    {
        Assert.Equal(None, Resolve("", ("Join", "true")).InitialConfiguration);
        Assert.Equal(new NodeId(7), Resolve("", ("Id", "7"), ("Join", "true")).NodeId);
    }

    [Fact]
    public void Every_configured_value_is_used()
    {
        var resolved = Resolve("",
            ("MinElectionTimeout", "00:00:00.5"),
            ("MaxElectionTimeout", "00:00:01"),
            ("HeartbeatInterval", "00:00:00.1"),
            ("ClockDriftBound", "0.1"),
            ("UseLeaseReads", "true"),
            ("ForwardProposals", "false"),
            ("Limits:MaxSessions", "7"),
            ("Snapshots:TrailingEntries", "5"),
            ("Snapshots:MaxVerifiedBytes", "9"),
            ("StateCheckInterval", "00:00:10"),
            ("HoldUpgrades", "true"), ("IdempotencyKeyLifetime", "01:00:00"), ("SessionLifetime", "02:00:00"),
            ("AllowPlaintext", "true"),
            ("Transport:MaxFrameBytes", "5000"),
            ("Transport:MaxQueuedBytes", "6000"),
            ("Transport:HandshakeTimeout", "00:00:05"),
            ("Transport:KeepAliveInterval", "00:00:00.070"));

        Assert.Equal(
            ProtocolOptions.Default with
            {
                MinElectionTimeout = TimeSpan.FromSeconds(0.5),
                MaxElectionTimeout = TimeSpan.FromSeconds(1),
                HeartbeatInterval = TimeSpan.FromSeconds(0.1),
                ClockDriftBound = 0.1,
                UseLeaseReads = true,
                ForwardProposals = false,
                Limits = new() { MaxSessions = 7 },
                Snapshots = new() { TrailingEntries = 5, MaxVerifiedBytes = 9 },
                StateCheckInterval = TimeSpan.FromSeconds(10),
                HoldUpgrades = true,
                IdempotencyKeyLifetime = TimeSpan.FromHours(1),
                SessionLifetime = TimeSpan.FromHours(2),
            },
            resolved.Protocol);
        Assert.Equal(
            CreateDefaultTransportOptions(resolved) with
            {
                AllowPlaintext = true,
                MaxFrameBytes = 5_000,
                MaxQueuedBytes = 6_000,
                HandshakeTimeout = TimeSpan.FromSeconds(5),
                KeepAliveInterval = TimeSpan.FromMilliseconds(70),
            },
            resolved.Transport);
        Assert.Equal((1_024, 1_000), (Limits.Default.MaxSessions, SnapshotPolicy.Default.TrailingEntries));     // not modified
    }

    [Fact]
    public void Default_timeouts_tolerate_busy_computers_and_limit_requests()
    {
        var resolved = Resolve("");
        var (min, max) = (resolved.Protocol.MinElectionTimeout, resolved.Protocol.MaxElectionTimeout);

        Assert.Equal((1, 2, 0.1), (min.TotalSeconds, max.TotalSeconds, resolved.Protocol.HeartbeatInterval.TotalSeconds));
        Assert.Equal(TimeSpan.FromSeconds(10), new RaftOptions().RequestTimeout);
    }

    [Fact]
    public void Defaults_are_those_of_a_node_without_a_host()
    {
        var resolved = Resolve("");
        var plain = new RaftNodeOptions { Id = new(1), Transport = null!, Storage = null! };

        Assert.Equal(plain.Protocol, resolved.Protocol);
    }

    [Fact]
    public void Section_changes_settings_from_code_but_not_the_preset()
    {
        var options = new RaftOptions { Protocol = ProtocolOptions.Paper };

        StrictOptionsBinder.Bind(TestOptions.CreateSection(("useLeaseReads", "true"), ("Limits:MaxSessions", "7")), options);

        Assert.Equal(ProtocolOptions.Paper with { UseLeaseReads = true, Limits = new() { MaxSessions = 7 } }, options.Protocol);
        Assert.Equal((false, new Limits()), (ProtocolOptions.Paper.UseLeaseReads, ProtocolOptions.Paper.Limits));
    }

    [Fact]
    public void Binder_of_the_application_does_not_change_the_defaults()
    {
        var options = new RaftOptions();

        TestOptions.CreateSection(("Protocol:UseLeaseReads", "true"), ("Protocol:Limits:MaxSessions", "7")).Bind(options);

        Assert.Equal((true, 7), (options.Protocol.UseLeaseReads, options.Protocol.Limits.MaxSessions));
        Assert.Equal((false, new Limits()), (ProtocolOptions.Default.UseLeaseReads, ProtocolOptions.Default.Limits));
    }

    [Fact]
    public void Binder_of_the_application_does_not_change_a_preset()
    {
        var options = new RaftOptions { Protocol = ProtocolOptions.Paper };

        TestOptions.CreateSection(("Protocol:UseLeaseReads", "true")).Bind(options);

        Assert.Equal((true, false), (options.Protocol.UseLeaseReads, ProtocolOptions.Paper.UseLeaseReads));
    }

    [Fact]
    public void Minimum_election_timeout_leaves_the_timeouts_that_were_set_before()
    {
        var options = new RaftOptions { Protocol = ProtocolOptions.Default with { HeartbeatInterval = TimeSpan.FromMilliseconds(25) } };

        StrictOptionsBinder.Bind(TestOptions.CreateSection(("MinElectionTimeout", "00:00:03")), options);

        Assert.Equal((25, 6), (options.Protocol.HeartbeatInterval.TotalMilliseconds, options.Protocol.MaxElectionTimeout.TotalSeconds));
    }

    [Fact]
    public void Settings_have_no_second_spelling()
    {
        var options = new RaftOptions();

        StrictOptionsBinder.Bind(TestOptions.CreateSection(("Protocol:MinElectionTimeout", "00:00:03")), options);

        Assert.Equal(Seq1("Protocol is not a known option: put its options one level higher"), options.BindingProblems);
    }

    [Fact]
    public void Request_timeout_can_be_infinite_in_a_configuration()
    {
        var options = new RaftOptions();

        StrictOptionsBinder.Bind(TestOptions.CreateSection(("RequestTimeout", "-00:00:00.001")), options);

        Assert.Equal(Timeout.InfiniteTimeSpan, options.RequestTimeout);
        Assert.Empty(HostingOptionsValidation.FindProblems(options));
    }

    [Fact]
    public void One_setting_gives_the_timeouts_of_the_paper()
    {
        var resolved = Resolve("", ("MinElectionTimeout", "00:00:00.150"));
        Assert.Equal((ProtocolOptions.Paper, CreateDefaultTransportOptions(resolved)), (resolved.Protocol, resolved.Transport));
    }

    private static TcpTransportOptions CreateDefaultTransportOptions(ResolvedRaftOptions resolved) =>
        new(new("test"), new NodeId(1), IPEndPoint.Parse("127.0.0.1:7001")) { Peers = resolved.Transport.Peers };

    /// <summary>Resolves the required options of a cluster with five nodes together with others.</summary>
    private static ResolvedRaftOptions Resolve(string hostName, params (string, string?)[] options) =>
        TestOptions.Resolve(
                hostName,
                [("Peers:3", "localhost:7003"), ("Peers:11", "localhost:7011"), ("Peers:12", "localhost:7012"), .. options])
            .Match(resolved => resolved, problems => throw new InvalidOperationException(string.Join("; ", problems)));
}

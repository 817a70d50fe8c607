using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Hosting.TestMetrics;

namespace RxRaft.Hosting;

public sealed class NodeGaugesTests : IDisposable
{
    private static readonly RequestId Request = new(new SessionId(1), 1);

    private readonly Meter meter = new("node gauges");

    public void Dispose() => meter.Dispose();

    [Fact]
    public void Unapplied_entries_and_pending_requests_are_counted()
    {
        var state = CreateLeader();
        NodeGauges.Add(meter, () => state);

        Assert.Equal("3", Format(meter, "rxraft.entry.unapplied"));
        Assert.Equal($"{state.Log.Size}", Format(meter, "rxraft.backlog.size"));
        Assert.Equal("6", Format(meter, "rxraft.proposal.pending"));       // 3 in the log, 1 forwarded, 2 held by the transfer
        Assert.Equal("15", Format(meter, "rxraft.read.pending"));          // 1 + 2 + 3 of this node, 4 + 5 of the leader
        Assert.Equal("4", Format(meter, "rxraft.cluster.size"));
    }

    [Fact]
    public void Role_gauge_is_1_for_the_current_role_and_each_follower_has_a_lag()
    {
        NodeGauges.Add(meter, CreateLeader);

        Assert.Equal("rxraft.peer.id=2 1, rxraft.peer.id=3 3", Format(meter, "rxraft.follower.lag"));
        Assert.Equal(
            "rxraft.role=candidate 0, rxraft.role=follower 0, rxraft.role=leader 1, rxraft.role=pre_candidate 0",
            Format(meter, "rxraft.role"));
    }

    [Fact]
    public void Alarm_gauge_is_1_for_active_alarms_and_0_for_the_others()
    {
        NodeGauges.Add(meter, () => CreateLeader() with { Alarms = Seq1(new Alarm(AlarmKind.StateDiverged, "")) });

        Assert.Matches("=snapshot_failed 0, .*=state_diverged 1", Format(meter, "rxraft.alarm.active"));
    }

    [Fact]
    public void Gauges_have_no_values_while_the_node_is_not_running()
    {
        NodeGauges.Add(meter, () => null);

        Assert.All(["rxraft.term", "rxraft.role", "rxraft.entry.unapplied", "rxraft.follower.lag"],
            instrument => Assert.Equal("", Format(meter, instrument)));
    }

    [Fact]
    public async Task Gauges_of_a_cluster_show_its_leader_members_and_indexes()
    {
        await using var hosts = await HostCluster.StartNew(3, ListNodes.Register);
        var leader = await hosts.WaitForLeader();
        await hosts.GetListNode(leader).ProposeAsync("a").WaitAsync(MaxWait);
        await hosts.WaitForApplied(leader, 3);
        var state = hosts.GetNode(leader).State;

        Assert.Equal((long)state.CurrentTerm.Value, Assert.Single(Observe(hosts, "rxraft.term", leader)).Value);
        Assert.InRange(Assert.Single(Observe(hosts, "rxraft.applied.index", leader)).Value, 3, 100);
        Assert.InRange(Assert.Single(Observe(hosts, "rxraft.commit.index", leader)).Value, 3, 100);
        Assert.Equal(3, Assert.Single(Observe(hosts, "rxraft.cluster.size", leader)).Value);
        Assert.Equal(
            ["candidate 0", "follower 0", "leader 1", "pre_candidate 0"],
            Observe(hosts, "rxraft.role", leader).Select(role => $"{role.Tags["rxraft.role"]} {role.Value}").Order());
        Assert.Equal(
            hosts.Ids.Where(id => id != leader).Select(id => (object?)(long)id.Value).Order(),
            Observe(hosts, "rxraft.follower.lag", leader).Select(lag => lag.Tags["rxraft.peer.id"]).Order());
        Assert.Empty(Observe(hosts, "rxraft.follower.lag", hosts.Ids.First(id => id != leader)));
        Assert.All(["rxraft.entry.unapplied", "rxraft.backlog.size", "rxraft.proposal.pending", "rxraft.read.pending"],
            instrument => Assert.InRange(Assert.Single(Observe(hosts, instrument, leader)).Value, 0, 100_000));

        await hosts.GetHost(leader).StopAsync();
        Assert.Empty(Observe(hosts, "rxraft.role", leader));
    }

    /// <summary>Creates the state of S1 as the leader of S2, S3 and the learner S4, with 3 unapplied entries and many requests.</summary>
    private static NodeState CreateLeader()
    {
        var configuration = new ClusterConfiguration.Simple(
            NodeSet.Of(new NodeId(1), new NodeId(2), new NodeId(3)), NodeSet.Of(new NodeId(4)));
        var booted = FoundedCluster.Boot(new NodeId(1), configuration, ProtocolOptions.Paper).State;
        var read   = new ReadRequest.Local(Request);
        return booted with
        {
            Log = Enumerable.Range(1, 3).Aggregate(booted.Log, (log, index) => log.Append(Seq1(
                new LogEntry(new(new Term(1), new LogIndex((ulong)index)), new Payload.Noop())))),
            Role = new Role.Leader(
                NodeMap.Of((new NodeId(2), CreateProgress(matchIndex: 2)), (new NodeId(3), CreateProgress(matchIndex: 0))), [],
                MonotonicTime.Zero, IsConfirmed: true, MonotonicTime.Zero, new LogIndex(1), new LeaderRequests(
                    Seq1(new PendingReads(new Round(1), LogIndex.Zero, Repeat<ReadRequest>(read, 4))),
                    Repeat<ReadRequest>(read, 5), None,
                    new PendingTransfer(
                        Request, new NodeId(2), MonotonicTime.Zero, IsTargetNotified: false,
                        Repeat((Option<NodeId>.None, new Proposal(new Payload.Noop())), 2), 0), Round.Zero)),
            ForwardedRequests = new ForwardedRequests(
                new([(Request, MonotonicTime.Zero)]), None, Seq1(Request), Repeat(Request, 2), Seq1((LogIndex.Zero, Repeat(Request, 3)))),
        };
    }

    private static FollowerProgress CreateProgress(ulong matchIndex) =>
        new FollowerProgress.Replicate(new Round(1), new LogIndex(matchIndex), new LogIndex(matchIndex + 1));

    private static Seq<T> Repeat<T>(T value, int count) => toSeq(Enumerable.Repeat(value, count)).Strict();
}

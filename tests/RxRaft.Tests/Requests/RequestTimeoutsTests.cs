using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Requests at a node that cannot complete them.</summary>
public sealed class RequestTimeoutsTests
{
    private readonly VirtualCluster<Arr<string>, string, int> cluster = ListNodes.StartWithLeader(requestTimeout: TimeSpan.FromSeconds(10));

    [Theory]
    [InlineData("first proposal")]
    [InlineData("proposal")]
    [InlineData("proposal with a token")]
    [InlineData("read")]
    public void Request_without_a_quorum_times_out_and_names_the_unreachable_nodes(string kind)
    {
        using var cancellation = new CancellationTokenSource();
        var node = cluster[1];
        if (kind != "first proposal") cluster.Await(node.ProposeAsync("a"));
        cluster.Advance(5);
        cluster.Isolate(node.Node);
        cluster.Advance(2.4);

        var request = kind == "read"
            ? node.ReadAsync(state => state.Count)
            : node.ProposeAsync("b", kind == "proposal with a token" ? cancellation.Token : default);

        Assert.Matches(@"^no leader for 12\.\d s; S2 and S3 are unreachable$", WaitForTimeout(request));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Proposal_times_out_although_its_attempt_never_ends(bool hasSession)
    {
        if (hasSession) cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var node = MakeOnlyVoterWithHungStorage();

        Assert.StartsWith($"the storage of {node.Id} has not written", WaitForTimeout(
            node.ProposeAsync("b"), wasSent: hasSession), StringComparison.Ordinal);
    }

    [Fact]
    public void Proposals_that_wait_for_the_same_session_have_their_own_deadlines()
    {
        var node = MakeOnlyVoterWithHungStorage();
        _ = node.ProposeAsync("opens the first session");
        cluster.Advance(3);
        using var subscription = cluster.Scheduler.Schedule(TimeSpan.FromSeconds(6), repeat =>
        {
            _ = node.ProposeAsync("opens the second session, with a later deadline");
            repeat(TimeSpan.FromMilliseconds(20));
        });

        WaitForTimeout(node.ProposeAsync("b"));
    }

    [Fact]
    public void TryProposeAsync_returns_Unknown_with_the_cause()
    {
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        var outcome = cluster.Await(MakeOnlyVoterWithHungStorage().TryProposeAsync("b"), seconds: 10.3);

        Assert.Contains("storage", Assert.IsType<RequestOutcome<int>.Unknown>(outcome).TimeoutCause, StringComparison.Ordinal);
    }

    [Fact]
    public void Timed_out_proposal_is_not_retried_and_later_ones_succeed()
    {
        var node = cluster.FollowerNode;
        cluster.Await(node.ProposeAsync("a"));
        cluster.Isolate(node.Node);
        WaitForTimeout(node.ProposeAsync("b"), wasSent: true);

        var later = node.ProposeAsync("c");
        cluster.Advance(9);
        cluster.Reconnect(node.Node);

        Assert.Equal(2, cluster.Await(later));
        cluster.Advance(1);
        Assert.Equal(["a", "c"], node.AppliedCommands);
    }

    [Fact]
    public void Stale_read_returns_the_last_applied_state_without_a_quorum()
    {
        var node = cluster.FollowerNode;
        cluster.Await(node.ProposeAsync("a"));
        cluster.Isolate(node.Node);
        cluster.Await(cluster.LeaderNode.ProposeAsync("b"));
        cluster.Advance(1);

        Assert.Equal((node.Node.State.LastApplied, Array("a")), node.LatestState);
    }

    [Fact]
    public async Task Caller_with_a_timeout_never_runs_the_state_machine_which_could_hang()
    {
        var (id, members) = (new NodeId(1), ClusterConfiguration.Of(1));
        await using var node = new PlainNode<Arr<string>, string, int>(RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
            RequestTimeout = TimeSpan.FromMinutes(1),
        }, ListStateMachine.Instance));

        for (var i = 0; i < 300; i++)       // long enough for the state machine to count as fast
            Assert.Equal("raft S1 state machine", await node.ReadAsync(_ => Thread.CurrentThread.Name));
    }

    [Fact]
    public void Timeout_of_zero_is_rejected() => Assert.StartsWith(
        "RequestTimeout is 00:00:00: it must be above 0",
        Assert.Throws<ArgumentException>(() => ListNodes.Start(requestTimeout: TimeSpan.Zero)).Message, StringComparison.Ordinal);

    /// <summary>Such a leader never steps down, so nothing but the timeout ends its requests.</summary>
    private PlainNode<Arr<string>, string, int> MakeOnlyVoterWithHungStorage()
    {
        var leader = cluster.LeaderNode;
        foreach (var follower in cluster.FollowerNodes)
            Assert.IsType<RequestOutcome.Done>(cluster.Await(leader.Node.Operators.TryRemoveMember(follower.Id)));
        cluster.HangStorage(leader.Node);
        return leader;
    }

    /// <summary>Checks that a new request ends neither early nor late, and returns the cause.</summary>
    private string WaitForTimeout(Task request, bool wasSent = false)
    {
        cluster.Advance(9.999);
        Assert.False(request.IsCompleted);
        var failure = cluster.AwaitFailure<RaftRequestException>(request, seconds: 0.26);
        var cause = failure.TimeoutCause;
        Assert.Equal(!wasSent, failure.IsRetrySafe);
        Assert.Equal($"The request timed out, and {(wasSent ? "its outcome is unknown" : "has had no effect")}: {cause}", failure.Message);
        return cause!;
    }
}

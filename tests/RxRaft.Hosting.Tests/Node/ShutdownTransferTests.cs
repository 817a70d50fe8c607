using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;

namespace RxRaft.Hosting;

[Trait(Category.Name, Category.Integration)]
public sealed class ShutdownTransferTests
{
    private readonly FakeLogger logger = new();

    [Fact]
    public async Task Leader_transfers_leadership_before_it_stops_with_its_host()
    {
        await using var hosts = await HostCluster.StartNew(3, (builder, raft) => builder.Services.AddRaft(raft));
        var leader    = await hosts.WaitForLeader();
        var followers = hosts.Ids.Where(id => id != leader).ToList();
        var reasons   = new ConcurrentQueue<Reason>();
        using var subscriptions = new CompositeDisposable(followers.Select(id =>
            hosts.GetNode(id).Transitions.Subscribe(step => step.Reasons.Iter(reasons.Enqueue))));
        reasons.Clear();

        await hosts.GetHost(leader).StopAsync();
        var newLeader = await hosts.WaitForLeader(leader);

        Assert.Contains(newLeader, followers);
        var accepted = Assert.Single(reasons.OfType<Reason.TransferAccepted>());
        Assert.Equal(leader, accepted.Leader);
        Assert.DoesNotContain(reasons, reason => reason is Reason.LeaderTimedOut or Reason.PreVoteStarted);
        var messages = hosts.GetLogRecords(leader).Select(record => record.Message).ToList();
        var transferred = messages.IndexOf($"{leader} transferred leadership to {newLeader}");
        Assert.True(transferred >= 0 && messages.IndexOf($"{leader} has stopped") > transferred);
    }

    [Fact]
    public async Task Leader_stops_without_a_transfer_if_this_is_disabled()
    {
        await using var hosts = await HostCluster.StartNew(
            3, (builder, raft) => builder.Services.AddRaft(raft), "TransferLeadershipOnShutdown=false");
        var leader = await hosts.WaitForLeader();

        await hosts.GetHost(leader).StopAsync();

        var messages = hosts.GetLogRecords(leader).Select(record => record.Message).ToList();
        Assert.DoesNotContain(messages, message => message.Contains("transfers leadership", StringComparison.Ordinal));
        Assert.Equal(
            $"{leader} has stopped", messages.Last(message => message.StartsWith($"{leader} has", StringComparison.Ordinal)));
    }

    [Fact]
    public void Targets_are_ordered_by_their_match_index_and_then_by_their_latest_answer()
    {
        var state = CreateLeader(
            (2, new FollowerProgress.Replicate(new Round(9), new LogIndex(5), new LogIndex(6))),
            (3, new FollowerProgress.Replicate(new Round(3), new LogIndex(7), new LogIndex(8))),
            (4, new FollowerProgress.Replicate(new Round(8), new LogIndex(7), new LogIndex(8))),
            (5, new FollowerProgress.Excluded(new Round(9))),
            (6, new FollowerProgress.Replicate(new Round(9), new LogIndex(7), new LogIndex(8))));   // a learner

        Assert.Equal([4, 3, 2], SelectTargets(state));
    }

    [Fact]
    public void Voter_with_a_blocked_state_machine_is_the_last_target()
    {
        var progress = new FollowerProgress.Replicate(new Round(9), new LogIndex(5), new LogIndex(6));
        var blocked = progress with { MatchIndex = new(6), Applied = new(new(1), StateMachineLoad.Blocked) };

        Assert.Equal([3, 2], SelectTargets(CreateLeader((2, blocked), (3, progress))));
    }

    [Fact]
    public void Preferred_voter_that_has_not_answered_a_new_leader_is_the_last_target()
    {
        var state = CreateLeader(
            (2, new FollowerProgress.Probe(new Round(9), LogIndex.Zero, new LogIndex(6), new Round(9))),
            (3, new FollowerProgress.Replicate(new Round(9), new LogIndex(5), new LogIndex(6))));
        var peers = state.Identity.Stored.Peers.AddOrUpdate(new(2), state.Identity.Info with { LeaderPriority = 2 });

        Assert.Equal([3, 2], SelectTargets(state.WithStored(state.Identity.Stored with { Peers = peers })));
    }

    [Fact]
    public async Task Next_target_is_tried_until_a_transfer_succeeds()
    {
        var targets = new List<NodeId>();
        await CreateTransfer((target, _) =>
        {
            targets.Add(target);
            return Task.FromResult<RequestOutcome>(
                targets.Count == 1 ? new RequestOutcome.Rejected(RejectionCause.NotCaughtUp, "it lags") : new RequestOutcome.Done());
        }).TransferAsync(MaxWait, default);

        Assert.Equal([new(2), new(3)], targets);
        Assert.Equal(
            ["S1 could not transfer leadership to S2: it lags", "S1 transferred leadership to S3"],
            logger.Collector.GetSnapshot().Where(record => record.Id.Id is 9 or 10).Select(record => record.Message));
    }

    [Fact]
    public async Task Transfer_ends_without_another_target_when_it_times_out()
    {
        var targets = new List<NodeId>();
        await CreateTransfer(async (target, cancellationToken) =>
        {
            targets.Add(target);
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            return new RequestOutcome.Done();
        }).TransferAsync(TimeSpan.FromMilliseconds(10), default).WaitAsync(MaxWait);

        Assert.Equal(new NodeId(2), Assert.Single(targets));
        Assert.Equal("S1 could not transfer leadership to S2: timed out", logger.LatestRecord.Message);
    }

    [Fact]
    public async Task Failed_transfer_is_repeated_until_the_node_stops()
    {
        var (targets, stopped) = (new List<ulong>(), new TaskCompletionSource());
        await CreateTransfer((target, _) =>
        {
            targets.Add(target.Value);
            if (targets.Count == 6) stopped.SetResult();
            return Task.FromResult<RequestOutcome>(new RequestOutcome.Unknown());
        }).RepeatWhileLeaderAsync(TimeSpan.FromMilliseconds(10), stopped.Task).WaitAsync(MaxWait);

        Assert.Equal([2, 3, 4, 2, 3, 4], targets);
    }

    [Fact]
    public void Follower_has_no_target() => Assert.Empty(SelectTargets(CreateLeader() with { Role = new Role.Follower(None) }));

    [Fact]
    public void Leader_without_recent_contact_to_a_quorum_has_no_target()
    {
        var state = CreateLeader((2, new FollowerProgress.Replicate(new Round(9), new LogIndex(5), new LogIndex(6))));

        Assert.Equal([2], SelectTargets(state with { Now = MonotonicTime.Zero + ProtocolOptions.Paper.MinElectionTimeout * 0.9 }));
        Assert.Empty(SelectTargets(state with { Now = MonotonicTime.Zero + ProtocolOptions.Paper.MinElectionTimeout }));
    }

    /// <summary>Creates the transfer of a leader whose targets are S2, S3 and S4, in this order.</summary>
    private ShutdownTransfer CreateTransfer(Func<NodeId, CancellationToken, Task<RequestOutcome>> transferLeadership)
    {
        var state = CreateLeader(
            (2, new FollowerProgress.Replicate(new Round(9), new LogIndex(5), new LogIndex(6))),
            (3, new FollowerProgress.Replicate(new Round(9), new LogIndex(4), new LogIndex(5))),
            (4, new FollowerProgress.Replicate(new Round(9), new LogIndex(3), new LogIndex(4))));
        return new(state.Self, () => state, waitUntil: (_, _) => Task.CompletedTask, transferLeadership, logger, TimeProvider.System);
    }

    /// <summary>Selects targets until there are no more.</summary>
    private static List<ulong> SelectTargets(NodeState state)
    {
        var targets = new List<ulong>();
        while (ShutdownTransfer.SelectTarget(state, NodeSet.From(targets.Select(id => new NodeId(id)))).Case is NodeId target)
            targets.Add(target.Value);
        return targets;
    }

    /// <summary>Creates the state of S1 as the leader of the voters S1 to S5 and the learner S6.</summary>
    /// <remarks>Its latest contact to a quorum was at time 0.</remarks>
    private static NodeState CreateLeader(params (ulong Id, FollowerProgress Progress)[] followers)
    {
        var configuration = new ClusterConfiguration.Simple(
            NodeSet.From(new ulong[] { 1, 2, 3, 4, 5 }.Select(id => new NodeId(id))), NodeSet.Of(new NodeId(6)));
        return FoundedCluster.Boot(new NodeId(1), configuration, ProtocolOptions.Paper).State with
        {
            Role = new Role.Leader(
                NodeMap.From(followers.Select(follower => (new NodeId(follower.Id), follower.Progress))), [], MonotonicTime.Zero,
                IsConfirmed: true, MonotonicTime.Zero, new LogIndex(1), LeaderRequests.Empty),
        };
    }
}

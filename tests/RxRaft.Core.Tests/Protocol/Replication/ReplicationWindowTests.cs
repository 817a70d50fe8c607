using System.Linq;
using CsCheck;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// §3.5, §10.2: a leader sends further entries without waiting for replies, up to a limited number of appends and bytes in
/// flight.
/// </summary>
public class ReplicationWindowTests
{
    private const int EntrySize = 32 + 16;      // a command of 16 bytes

    /// <summary>What the leader adds to the first command of each step.</summary>
    private const int TimeSize = 10;

    [Fact]
    public void Leader_sends_entries_while_it_writes_them_to_its_own_disk()
    {
        var step = Given.EstablishedLeader().Propose(8);

        var write = step.Effects.ToList().FindIndex(effect => effect is Effect.Persist);
        Assert.Equal([S2, S3], step.ReceiversOf<AppendEntries>());
        Assert.All(step.Effects.Take(write), effect => Assert.True(effect.CanPrecedePersist));
        Assert.Equal((2, 3), (write, step.Effects.Count));
    }

    [Fact]
    public void Leader_sends_further_entries_without_waiting_for_replies()
    {
        var first = Given.EstablishedLeader().Propose(8);
        var second = first.State.Propose(8, 8);
        var third = second.State.Propose(8);

        Assert.Equal(
            [(At(4, 1), 1), (At(4, 2), 2), (At(4, 4), 1)],
            new[] { first, second, third }.SelectMany(step => step.AppendsTo(S2)).Select(append =>
                (append.PrevLog, append.Entries.Count)));
    }

    [Fact]
    public void Number_of_appends_in_flight_is_limited()
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightAppends = 3 }));

        var steps = Enumerable.Range(0, 5).Select(_ => leader.Propose(8).Into(out leader)).ToArray();

        Assert.Equal([1, 1, 1, 0, 0], steps.Select(step => step.AppendsTo(S2).Length));
        Assert.All(leader.TickAtDeadline().AppendsTo(S2), heartbeat => Assert.Empty(heartbeat.Entries));
    }

    [Fact]
    public void Waiting_entries_are_sent_in_one_append_after_a_reply()
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightAppends = 3 }));
        for (var i = 0; i < 6; i++) leader = leader.Propose(8).State;

        var answered = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 3));       // acknowledges two appends

        var append = Assert.Single(answered.AppendsTo(S2));
        Assert.Equal((At(4, 4), 3), (append.PrevLog, append.Entries.Count));
        Assert.Equal([Index(4), Index(7)], GetProgress(answered.State).InflightAppends.Map(inflight => inflight.LastIndex).ToArray());
        Assert.Empty(answered.AppendsTo(S3));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(EntrySize, 1)]
    [InlineData(EntrySize + 1, 2)]
    [InlineData(3 * EntrySize, 3)]
    [InlineData(3 * EntrySize + 1, 4)]
    public void Bytes_in_flight_exceed_the_limit_by_at_most_one_append(long maxInflightBytes, int appends)
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightBytes = maxInflightBytes }));

        for (var i = 0; i < 10; i++) leader = leader.Propose(16 - TimeSize).State;

        Assert.Equal(appends, GetProgress(leader).InflightAppends.Count);
        Assert.True(GetProgress(leader).InflightAppends.Sum(inflight => inflight.Size) < maxInflightBytes + EntrySize);
    }

    [Theory]
    [InlineData(1, new[] { 1, 1, 1, 1, 1 })]
    [InlineData(2 * EntrySize - 1, new[] { 1, 1, 1, 1, 1 })]
    [InlineData(2 * EntrySize, new[] { 2, 2, 1 })]
    [InlineData(5 * EntrySize, new[] { 5 })]
    public void Append_exceeds_its_size_limit_only_with_a_single_large_entry(int maxAppendBytes, int[] entryCounts)
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxAppendBytes = maxAppendBytes }));

        var step = leader.Propose(16 - TimeSize, 16, 16, 16, 16);

        Assert.Equal(entryCounts, step.AppendsTo(S2).Select(append => append.Entries.Count));
        Assert.Equal(Index(6), step.AppendsTo(S2)[^1].LastIndex);
    }

    [Fact]
    public void Appends_are_sent_again_if_all_of_them_are_lost()
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightAppends = 3 }));
        for (var i = 0; i < 5; i++) leader = leader.Propose(8).State;
        var follower = CreateFollower(leader, logLength: 1);

        var roundTrips = ReplicateUntilIdle(ref leader, ref follower);

        Assert.Equal(leader.Log, follower.Log);
        Assert.Equal(
            new FollowerProgress.Replicate(leader.Round, Index(6), Index(7)), GetProgress(leader) with { SentCommitIndex = default });
        Assert.True(roundTrips <= 4, $"{roundTrips} round trips");
    }

    // Tries all ways to lose some of four appends, and delivers the others in order or in reverse order.
    [Fact]
    public void Follower_receives_all_entries_although_appends_are_lost_or_reordered()
    {
        for (var lost = 0; lost < 16; lost++)
            foreach (var isReversed in new[] { false, true })
            {
                var leader = Given.EstablishedLeader();
                var follower = CreateFollower(leader, logLength: 1);
                var appends = Enumerable.Range(0, 4)
                    .SelectMany(_ => leader.Propose(8).Into(out leader).AppendsTo(S2)).ToArray();

                var delivered = appends.Where((_, i) => (lost >> i & 1) == 0);
                foreach (var append in isReversed ? delivered.Reverse() : delivered)
                    leader = leader.Receive(S2, follower.Receive(S1, append).Into(out follower).Reply()).State;
                ReplicateUntilIdle(ref leader, ref follower);

                Assert.True(follower.Log.Equals(leader.Log), $"lost {lost}, reversed {isReversed}");
                Assert.Equal(Index(5), leader.GetProgress(S2).MatchIndex);
            }
    }

    [Fact]
    public void Unreachable_follower_receives_only_empty_heartbeats_once_the_window_is_full()
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightAppends = 3 })).Propose(8, 8, 8).State;

        for (var i = 0; i < 1_000; i++)
        {
            var heartbeat = leader.TickAtDeadline();
            Assert.Empty(Assert.Single(heartbeat.AppendsTo(S3)).Entries);
            leader = heartbeat.State.AcknowledgedBy(S2).Propose(8).State.Persisted().State;
        }

        Assert.Equal(3, Assert.IsType<FollowerProgress.Replicate>(leader.GetProgress(S3)).InflightAppends.Count);
        Assert.True(leader.CommitIndex > Index(900));
    }

    /// <summary>Runs three hours with a command every five seconds, while S3 does not reply.</summary>
    [Fact]
    public void Unreachable_follower_does_not_increase_memory_use_of_the_leader()
    {
        var settings = Given.Settings with
        {
            MinElectionTimeout = TimeSpan.FromSeconds(15),
            MaxElectionTimeout = TimeSpan.FromSeconds(30),
            HeartbeatInterval = TimeSpan.FromSeconds(5),
            Snapshots = new() { Entries = 20, TrailingEntries = 5 },
            Limits = new() { MaxInflightAppends = 3 },
        };
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3) with { Options = settings };
        var start = leader.Now;

        for (var number = 1ul; leader.Now - start < TimeSpan.FromHours(3); number++)
        {
            leader = leader.Propose(Samples.Proposal(number)).State.Persisted().State.AcknowledgedBy(S2).Applied().State;
            if (leader.Compaction.SnapshotInProgress.Case is LogPosition lastIncluded)
                leader = leader.SnapshotTaken(new(lastIncluded, leader.Configuration, Size: 1 << 20)).State;

            var heartbeat = leader.TickAt(MonotonicTime.Min(leader.NextDeadline, leader.GetStepDownTime()));
            leader = heartbeat.State.AcknowledgedBy(S2);
            Assert.True(heartbeat.Sends().Count(send => send.To == S3) <= 1, $"at {leader.Now}");
            Assert.True(leader.Log.EntriesAfter(leader.Log.Base.Index).Count <= 4 * 20 + 5 + 2, $"at {leader.Now}");
            Assert.True(leader.GetLeaderRole().PendingRounds.Count <= 7, $"at {leader.Now}");
        }

        var progress = Assert.IsType<FollowerProgress.Install>(leader.GetProgress(S3));
        Assert.True(progress.SentBytes - progress.ReceivedBytes <= 8 * (64 << 10));
        Assert.True(leader.CommitIndex > Index(2_000));
    }

    /// <summary>Also checks that no append contains a commit index after its last entry.</summary>
    [Fact]
    public void Limits_hold_for_random_proposals_and_replies() =>
        Gen.Int[0, 1_000].Array[10, 60].Sample(draws =>
        {
            var limits = new Limits { MaxAppendBytes = 150, MaxInflightAppends = 4, MaxInflightBytes = 300 };
            var leader = Given.EstablishedLeader(settings: Given.SettingsWith(limits));
            foreach (var draw in draws)
            {
                var step = TakeRandomStep(leader, draw);
                leader = step.State;
                if (leader.Role is not Role.Leader) return;              // a quorum has not replied for too long

                foreach (var append in step.AppendsTo(S2).Concat(step.AppendsTo(S3)))
                {
                    Assert.True(append.Entries.Count <= 1 || append.Entries.Sum(entry => entry.Size) <= 150);
                    Assert.True(append.LeaderCommit <= append.LastIndex && append.LeaderCommit <= leader.CommitIndex);
                }

                foreach (var follower in new[] { S2, S3 }.Select(leader.GetProgress).OfType<FollowerProgress.Replicate>())
                    Assert.True(follower.InflightAppends.Count <= 4 && follower.InflightAppends.Sum(inflight => inflight.Size) < 300 + 150);
            }
        }, iter: 300, print: draws => string.Join(", ", draws));

    private static Transition TakeRandomStep(NodeState leader, int draw) => (draw % 5) switch
    {
        0 => leader.Propose([.. Enumerable.Range(0, 1 + draw / 5 % 7).Select(i => (draw * (i + 3)) % 90)]),
        1 => leader.Persisted(),
        2 => leader.Receive(S2, Messages.AppendSucceeded(leader, SelectMatchIndex(leader, S2, draw))),
        3 => leader.Receive(S3, Messages.AppendSucceeded(leader, SelectMatchIndex(leader, S3, draw))),
        _ => leader.TickAfter(20),
    };

    /// <summary>Selects an index between the known match index and the last entry sent.</summary>
    private static ulong SelectMatchIndex(NodeState leader, NodeId follower, int draw)
    {
        var progress = (FollowerProgress.Replicate)leader.GetProgress(follower);
        var (min, max) = (progress.MatchIndex.Value, progress.NextIndex.Value - 1);
        return min + (ulong)(draw / 5) % (max - min + 1);
    }

    private static FollowerProgress.Replicate GetProgress(NodeState leader) => (FollowerProgress.Replicate)leader.GetProgress(S2);

    /// <summary>Creates S2 with the first entries of the leader's log.</summary>
    private static NodeState CreateFollower(NodeState leader, ulong logLength) => FoundedCluster.Boot(
        S2, ClusterOf(3), Given.Settings, new(leader.CurrentTerm, S1, leader.Log.TruncateAfter(Index(logLength)))).State;

    /// <summary>Sends a heartbeat, and delivers all messages that follow from it. Returns the number of round trips.</summary>
    private static int ReplicateUntilIdle(ref NodeState leader, ref NodeState follower)
    {
        var appends = leader.TickAtDeadline().Into(out leader).AppendsTo(S2);
        var roundTrips = 0;
        for (; appends.Length > 0; roundTrips++)
        {
            Assert.True(roundTrips < 20, "the logs do not agree after 20 round trips");
            var (currentLeader, currentFollower) = (leader, follower);      // lambdas cannot use ref parameters
            appends =
            [
                .. appends.Select(append => currentFollower.Receive(S1, append).Into(out currentFollower).Reply()).ToArray()
                    .SelectMany(reply => currentLeader.Receive(S2, reply).Into(out currentLeader).AppendsTo(S2)),
            ];
            (leader, follower) = (currentLeader, currentFollower);
        }

        return roundTrips;
    }
}

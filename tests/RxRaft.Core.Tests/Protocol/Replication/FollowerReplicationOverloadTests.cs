using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// A follower accepts no entries while its state machine is too far behind, and the leader sends none until it has caught up.
/// </summary>
public class FollowerReplicationOverloadTests
{
    private static readonly ProtocolOptions SmallBacklog = Given.SettingsWith(new() { MaxBacklogBytes = 100 });      // three no-op entries

    [Fact]
    public void Overloaded_follower_rejects_entries_and_commits_those_it_has()
    {
        var follower = CreateOverloadedFollower(commit: 3);

        var append = follower.Receive(S2, Messages.Append(4, At(4, 4), [4], commit: 5, round: 3));

        Assert.Equal(new AppendResult.Overloaded(Index(4)), append.Reply<AppendEntriesReply>().Result);
        Assert.Equal((Index(4), Index(4)), (append.State.LastLog.Index, append.State.CommitIndex));
        Assert.Equal(new(S2, 4 * 32), append.GetReason<Reason.EntriesRejected>());
        Assert.NotEqual(follower.ElectionDeadline, append.State.ElectionDeadline);
    }

    [Fact]
    public void Follower_that_has_stopped_applying_accepts_entries_beyond_its_backlog()
    {
        var follower = CreateOverloadedFollower(commit: 3).Process(new Input.ApplyStopped(LogIndex.Zero, "too old")).State;

        var append = follower.Receive(S2, Messages.Append(4, At(4, 4), [4], commit: 5, round: 3));

        Assert.Equal(new AppendResult.Success(Index(5)), append.Reply<AppendEntriesReply>().Result);
    }

    [Fact]
    public void Overloaded_follower_commits_nothing_after_the_previous_entry()
    {
        var follower = Given.Follower(term: 4, log: Logs.Of(3, 3, 3, 3), settings: SmallBacklog)
            .Receive(S2, Messages.Heartbeat(4, At(3, 3), 2)).State;

        var append = follower.Receive(S2, Messages.Append(4, At(3, 3), [4, 4], commit: 5, round: 3));

        Assert.Equal(new AppendResult.Overloaded(Index(3)), append.Reply<AppendEntriesReply>().Result);
        Assert.Equal((Index(4), Index(3)), (append.State.LastLog.Index, append.State.CommitIndex));
    }

    [Fact]
    public void Overloaded_follower_also_answers_heartbeats_with_overloaded() =>
        Assert.Equal(
            new AppendResult.Overloaded(Index(4)),
            CreateOverloadedFollower().Receive(S2, Messages.Heartbeat(4, At(4, 4), round: 3)).Reply<AppendEntriesReply>().Result);

    [Fact]
    public void Follower_accepts_entries_again_once_its_state_machine_has_caught_up()
    {
        var after = CreateOverloadedFollower().Applied().State.Receive(S2, Messages.Append(4, At(4, 4), [4], round: 3));

        Assert.Equal(new AppendResult.Success(Index(5)), after.Reply<AppendEntriesReply>().Result);
    }

    [Theory]
    [InlineData(4 * 32, true)]
    [InlineData(4 * 32 - 1, false)]
    public void Follower_is_overloaded_only_above_the_backlog_limit(long limit, bool isAccepted)
    {
        var follower = CreateOverloadedFollower() with { Options = Given.SettingsWith(new() { MaxBacklogBytes = limit }) };

        var append = follower.Receive(S2, Messages.Append(4, At(4, 4), [4], round: 3));

        Assert.Equal(isAccepted, append.Reply<AppendEntriesReply>().Result is AppendResult.Success);
    }

    /// <summary>Otherwise these entries could never be committed.</summary>
    [Fact]
    public void Uncommitted_entries_do_not_overload_a_follower()
    {
        var follower = Given.Follower(term: 4, log: Logs.Of(4, 4, 4, 4), settings: SmallBacklog);

        var after = follower.Receive(S2, Messages.Append(4, At(4, 4), [4, 4, 4, 4]));

        Assert.Equal(new AppendResult.Success(Index(8)), after.Reply<AppendEntriesReply>().Result);
        Assert.DoesNotContain(after.Reasons, reason => reason is Reason.EntriesDeleted);
    }

    [Fact]
    public void Backlog_stays_bounded_while_the_state_machine_applies_nothing()
    {
        var follower = Given.FollowerOf(S2) with { Options = Given.SettingsWith(new() { MaxBacklogBytes = 10 * Logs.Entry(3, 1).Size }) };
        var largestBacklog = 0L;
        for (var index = 0ul; index < 1_000; index += 2)
        {
            var append = Messages.Append(3, follower.LastLog, [3, 3], commit: follower.LastLog.Index.Value + 2);
            follower = follower.Receive(S2, append).State;
            largestBacklog = Math.Max(largestBacklog, follower.Backlog);
        }

        Assert.InRange(largestBacklog, 1, 12 * Logs.Entry(3, 1).Size);
        var rejected = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3]));
        Assert.Equal(new AppendResult.Overloaded(follower.LastLog.Index), rejected.Reply<AppendEntriesReply>().Result);
        var accepted = rejected.State.Applied(6).State.Receive(S2, Messages.Append(3, follower.LastLog, [3]));
        Assert.Equal(new AppendResult.Success(follower.LastLog.Index.Next), accepted.Reply<AppendEntriesReply>().Result);
    }

    [Fact]
    public void Leader_probes_an_overloaded_follower_only_with_heartbeats()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Propose(8).State;

        var firstReply = leader.Receive(S2, CreateOverloadedReply(leader.Round, matchIndex: 1));
        var firstHeartbeat = firstReply.State.TickAtDeadline();
        var secondReply = firstHeartbeat.State.Receive(S2, CreateOverloadedReply(firstHeartbeat.State.Round, matchIndex: 1));
        var secondHeartbeat = secondReply.State.TickAtDeadline();
        var accepted = secondHeartbeat.State.Receive(S2, Messages.AppendSucceeded(secondHeartbeat.State, through: 1));

        Assert.Empty(firstReply.Effects);
        Assert.Equal((At(4, 1), 0), (firstHeartbeat.AppendsTo(S2)[0].PrevLog, firstHeartbeat.AppendsTo(S2)[0].Entries.Count));
        Assert.Empty(secondReply.Effects);
        Assert.Equal(2, Assert.Single(accepted.AppendsTo(S2)).Entries.Count);
    }

    [Fact]
    public void Entries_that_an_overloaded_follower_acknowledges_count_as_replicated()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Propose(8).State.Persisted().State;

        var after = leader.Receive(S2, CreateOverloadedReply(leader.Round, matchIndex: 2)).State;

        Assert.Equal((Index(2), Index(2)), (after.GetProgress(S2).MatchIndex, after.CommitIndex));
    }

    /// <summary>The follower rejects the first append, and therefore reports a conflict for the second one.</summary>
    [Fact]
    public void Conflict_after_a_rejected_append_does_not_exclude_the_follower()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Propose(8).State;

        var rejected = leader.Receive(S2, CreateOverloadedReply(new Round(leader.Round.Value - 1), matchIndex: 1)).State;
        var conflict = rejected.Receive(S2, new AppendEntriesReply(T(4), leader.Round, new AppendResult.Conflict(At(4, 1)))).State;
        var heartbeat = conflict.TickAtDeadline().State;

        Assert.Equal(2, Assert.Single(heartbeat.Receive(S2, Messages.AppendSucceeded(heartbeat, through: 1)).AppendsTo(S2)).Entries.Count);
    }

    private static AppendEntriesReply CreateOverloadedReply(Round round, ulong matchIndex) =>
        new(T(4), round, new AppendResult.Overloaded(Index(matchIndex)));

    /// <summary>S1 with four entries, some of them committed and none applied.</summary>
    private static NodeState CreateOverloadedFollower(ulong commit = 4) =>
        Given.Follower(term: 4, log: Logs.Of(4, 4, 4, 4), settings: SmallBacklog)
            .Receive(S2, Messages.Heartbeat(4, At(4, 4), commit)).State;
}

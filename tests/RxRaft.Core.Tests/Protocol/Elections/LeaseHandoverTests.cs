using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Tests.FailoverScenario;

namespace RxRaft.Tests;

/// <summary>§6.4.1: the lease of an old leader stays valid after an early election.</summary>
public class LeaseHandoverTests
{
    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 110)]
    public void Vote_reports_the_rest_of_the_timeout_and_possible_lease_reads(bool leaseReads, double withReadsMs) =>
        Assert.Equal(Report(110, withReadsMs), GetVoteReport(CreateFollower(leaseReads).LoseLeader(afterMs: 40)));

    [Fact]
    public void Vote_counts_from_a_heartbeat_after_the_pre_vote()
    {
        var preVoted = CreateFollower().LoseLeader(afterMs: 40).Receive(S2, EarlyPreVote(At(3, 1))).State;

        Assert.Equal(Report(145), GetVoteReport(preVoted.Receive(S3, Messages.Heartbeat(3)).State.LoseLeader(afterMs: 5)));
    }

    [Fact]
    public void Restarted_voter_reports_possible_lease_reads_from_its_start() =>
        Assert.Equal(Report(140, 120), GetVoteReport(CreateFollower(atMs: 20).LoseLeader(afterMs: 10)));

    [Fact]
    public void Vote_reports_the_lease_reads_of_the_leader_before_the_last()
    {
        var follower = CreateFollower(leaseReads: true, size: 5).Receive(S4, Messages.Heartbeat(4), afterMs: 30).State;

        Assert.Equal(Report(150, 120), GetVoteReport(follower.RefusedBy(S4).State, term: 5));
    }

    [Fact]
    public void Former_leader_reports_from_its_last_quorum_contact()
    {
        var leader = Given.Leader(term: 4).AcknowledgedBy(S2, 0);

        var deposed = leader.Receive(S2, new AppendEntriesReply(T(5), R(1), new AppendResult.StaleTerm()), afterMs: 30).State;

        Assert.Equal(Report(120), GetVoteReport(deposed, term: 5));
    }

    [Theory]
    [InlineData(20, 1150)]
    [InlineData(120, 1170)]
    public void Lease_starts_after_the_longest_report_counted_from_its_arrival(double reportMs, double startMs)
    {
        var leader = Confirm(CreateCandidate().VotedBy(S2, Report(reportMs), afterMs: 10).State);

        var waiting = leader.TickAt(Time(startMs - 1)).State;

        Assert.True(waiting.LeaseEnd.IsNone);
        Assert.Equal(Time(startMs), waiting.NextDeadline);
        Assert.True(waiting.TickAtDeadline().State.LeaseEnd.IsSome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leader_commits_and_serves_quorum_reads_at_once_without_old_lease_reads(bool ownLeaseReads)
    {
        var candidate = CreateCandidate() with { Options = Given.Settings with { UseLeaseReads = ownLeaseReads } };

        var read = Confirm(candidate.VotedBy(S2, Report(100)).State).Read(7);

        Assert.Equal(Index(1), read.State.CommitIndex);
        Assert.Empty(read.GetServedReads());
        Assert.Equal([7UL], read.State.Receive(S2, Messages.AppendSucceeded(read.State)).GetServedReads());
    }

    [Fact]
    public void Leader_commits_nothing_until_old_lease_reads_have_ended()
    {
        var leader = Confirm(CreateCandidate().VotedBy(S2, Report(100, withReadsMs: 30)).State);

        Assert.Equal(Index(0), leader.TickAfter(29).State.CommitIndex);
        Assert.Equal(Index(1), leader.TickAfter(30).State.CommitIndex);
        Assert.True(leader.TickAfter(30).State.LeaseEnd.IsNone);
    }

    [Fact]
    public void Leader_commits_nothing_during_a_lease_from_longer_timeouts() =>
        Assert.Equal(Ms(900), CreateCandidate().VotedBy(S2, Report(900)).GetReason<Reason.OldLeaseAwaited>().CommitDelay);

    [Fact]
    public void TimeoutNow_passes_on_what_the_sender_still_has_to_wait()
    {
        var leader = Confirm(CreateCandidate().VotedBy(S2, Report(120, 30)).State);

        Assert.Equal(Report(119, 29), leader.TransferLeadership(S2).MessageTo<TimeoutNow>(S2).Leases);
    }

    [Fact]
    public void Target_of_a_transfer_waits_only_for_what_TimeoutNow_reports()
    {
        var candidate = CreateFollower(leaseReads: true).Receive(S3, new TimeoutNow(T(3), R(9)) { Leases = Report(60, 20) }).State;

        Assert.Equal(new(Ms(60), Ms(20)), candidate.VotedBy(S2, report: default).GetReason<Reason.OldLeaseAwaited>());
    }

    [Fact]
    public void Planned_transfer_does_not_wait_for_the_lease_of_its_sender()
    {
        var candidate = CreateFollower(leaseReads: true).Receive(S3, new TimeoutNow(T(3), R(9))).State;

        Assert.True(Confirm(candidate.VotedBy(S2, report: default).State).LeaseEnd.IsSome);
    }

    [Fact]
    public void Leader_keeps_its_timeouts_while_it_waits()
    {
        var shorter = Timeouts.From(Given.Settings) with { MinElectionTimeout = Ms(100) };
        var leader = Confirm(CreateCandidate().VotedBy(S2, Report(120)).State);
        var stored = leader.Identity.Stored;
        var waiting = leader.WithStored(stored with
        {
            Info = stored.Info with { ConfiguredTimeouts = shorter },
            Peers = stored.Peers.Select(peer => peer with { ConfiguredTimeouts = shorter }),
        });

        Assert.Equal(Ms(150), GetNextTimeout(waiting));
        Assert.Equal(Ms(100), GetNextTimeout(waiting with { Failover = FailoverState.Initial }));

        static TimeSpan GetNextTimeout(NodeState leader) =>
            AgreedTimeouts.UpdateLeader(leader, leader.GetLeaderRole()).State.Options.MinElectionTimeout;
    }

    /// <summary>An early candidate at 1,040 ms. Its own report lasts until 1,150 ms.</summary>
    private static NodeState CreateCandidate() => CreateFollower().LoseLeader(afterMs: 40).PreVotedBy(S2);

    private static NodeState Confirm(NodeState leader) => leader.Persisted().State.AcknowledgedBy(S2, afterMs: 0);

    private static LeaseReport GetVoteReport(NodeState voter, ulong term = 4) =>
        voter.Receive(S2, EarlyRequest(term), afterMs: 0).Reply<RequestVoteReply>().Leases;
}

using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6: how a leader handles proposals of its clients, and how each proposal is completed.</summary>
public class ProposalsTests
{
    [Fact]
    public void Proposals_that_arrive_together_share_one_append_and_one_write()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3);

        var after = leader.Propose(Samples.Proposal(1), Samples.Proposal(2), Samples.Proposal(3));

        Assert.Equal([S2, S3], after.ReceiversOf<AppendEntries>());
        Assert.Equal(3, after.MessageTo<AppendEntries>(S2).Entries.Count);
        Assert.Equal([At(4, 2), At(4, 3), At(4, 4)], after.Persist()!.Entries.Map(entry => entry.Position).ToArray());
        Assert.Empty(after.Answers());
    }

    [Fact]
    public void Committed_proposal_is_completed_only_by_the_state_machine()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1)).State.Persisted().State;

        var committed = leader.Receive(S2, Messages.AppendSucceeded(leader));
        var replaced = committed.State.Receive(S3, Messages.Heartbeat(5));

        Assert.Equal(Samples.Proposal(1).Payload, committed.Effects.OfType<Effect.Apply>().Single().Entries[0].GetProposed());
        Assert.Empty(committed.Answers().Concat(replaced.Answers()));
    }

    [Fact]
    public void Uncommitted_proposal_has_unknown_outcome_when_the_leader_steps_down()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1), Samples.Proposal(2)).State;
        leader = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 2)).State.Persisted().State;     // commits the first proposal

        Assert.Equal(Index(2), leader.CommitIndex);
        foreach (var after in new[] { leader.Receive(S3, Messages.Heartbeat(5)), leader.TickAt(leader.GetStepDownTime()) })
        {
            Assert.IsType<Role.Follower>(after.State.Role);
            Assert.Equal((Samples.Request(2), new RequestOutcome.Unknown()), Assert.Single(after.Answers()));
        }
    }

    [Fact]
    public void Unknown_outcome_is_not_reported_again_when_the_entry_is_overwritten()
    {
        var replaced = ClientScenario.CreateLeader().Propose(Samples.Proposal(1)).State.Receive(S3, Messages.Heartbeat(5)).State;

        var overwritten = replaced.Receive(S3, Messages.Append(5, At(4, 1), [5]));

        Assert.Empty(overwritten.Answers());
    }

    [Fact]
    public void Proposals_of_earlier_leaders_are_not_answered()
    {
        var entry = new LogEntry(At(3, 1), Samples.Proposal(1).Payload);
        var leader = Given.Leader(term: 4, log: RaftLog.Empty.Append(Seq1(entry)));

        Assert.Empty(leader.Receive(S3, Messages.Heartbeat(5)).Answers());
    }

    [Fact]
    public void Proposal_committed_by_first_append_of_next_leader_is_applied()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1), Samples.Proposal(2)).State.Persisted().State;

        var after = leader.Receive(S3, Messages.Append(5, At(4, 2), [5], commit: 2));      // S3 has only the first proposal

        Assert.Equal(1, after.Effects.OfType<Effect.Apply>().Single().Entries.Count);
        Assert.Equal((Samples.Request(2), new RequestOutcome.Unknown()), Assert.Single(after.Answers()));
    }

    [Fact]
    public void Overwritten_proposal_has_unknown_outcome_even_if_its_index_is_committed()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1)).State.Persisted().State;

        var after = leader.Receive(S3, Messages.Append(5, At(4, 1), [5], commit: 2));

        Assert.Equal(Index(2), after.State.CommitIndex);
        Assert.Equal((Samples.Request(1), new RequestOutcome.Unknown()), Assert.Single(after.Answers()));
    }

    /// <summary>The state machine restores the snapshot instead of applying the entries, so it cannot complete the requests.</summary>
    [Fact]
    public void Proposals_covered_by_an_installed_snapshot_have_unknown_outcome()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1), Samples.Proposal(2), Samples.Proposal(3)).State;
        leader = leader.Persisted().State.Receive(S2, Messages.AppendSucceeded(leader, through: 2)).State;
        var snapshot = new Snapshot(At(5, 9), ClusterOf(3), Size: 1);

        var after = leader.Receive(S3, new InstallSnapshot(T(5), R(1), snapshot, Offset: 0, new byte[1]));

        Assert.Contains(after.Effects, effect => effect is Effect.RestoreSnapshot);
        Assert.DoesNotContain(after.Effects, effect => effect is Effect.Apply);
        Assert.Equal(
            [(Samples.Request(2), new RequestOutcome.Unknown()), (Samples.Request(3), new RequestOutcome.Unknown())], after.Answers());
    }

    [Fact]
    public void Sessions_are_opened_through_the_log_like_commands()
    {
        var openSession = new Proposal(new Payload.OpenSession(Samples.Request(1), MaxSessions: 4));

        var after = ClientScenario.CreateLeader().Propose(openSession);

        Assert.Equal(openSession.Payload, after.State.Log[Index(2)].Payload);
        Assert.IsType<RequestOutcome.Unknown>(after.State.Receive(S3, Messages.Heartbeat(5)).Answer<RequestOutcome.Unknown>());
    }

    [Fact]
    public void Only_commands_and_sessions_can_be_proposed() =>
        Assert.Throws<InvariantViolationException>(() => new Proposal(Payload.Noop.Instance).Request);

    [Fact]
    public void Proposals_fail_without_a_known_leader() =>
        Assert.All([Given.Follower(), Given.PreCandidate(), Given.Candidate()], state =>
        {
            var after = state.Propose(ClientScenario.CreateProposal(1), Samples.Proposal(2));

            Assert.Equal([ClientScenario.CreateProposal(1).Request, Samples.Request(2)], after.Answers().Select(answer => answer.Request));
            Assert.All(after.Answers(), answer => Assert.Equal(new RequestOutcome.NotLeader(None), answer.Outcome));
            Assert.Empty(after.Sends());
        });

    [Fact]
    public void No_rejection_is_reported_if_all_proposals_are_accepted() =>
        Assert.DoesNotContain(Given.EstablishedLeader().Propose(8).Reasons, reason => reason is Reason.ProposalsRejected);

    [Fact]
    public void Commands_are_equal_if_request_first_unanswered_number_and_data_are_equal()
    {
        Payload.Command Create(ulong number = 1, ulong firstUnanswered = 1, params byte[] data) =>
            new(new(ClientScenario.Session, number), firstUnanswered, data);

        Assert.Equal(Create(data: [7]), Create(data: [7]));
        Assert.NotEqual(Create(data: [7]), Create(number: 2, data: [7]));
        Assert.NotEqual(Create(data: [7]), Create(firstUnanswered: 0, data: [7]));
        Assert.NotEqual(Create(data: [7]), Create(data: [8]));
        Assert.False(Create(data: [7]).Equals(null));
    }
}

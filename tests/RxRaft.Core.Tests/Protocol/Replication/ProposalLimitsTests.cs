using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// Limits on pending proposals. A rejected proposal changes nothing, and its client receives <see cref="RequestOutcome.Busy"/>.
/// </summary>
public class ProposalLimitsTests
{
    [Fact]
    public void Leader_rejects_proposals_above_backlog_limit_until_entries_are_applied()
    {
        var size = new LogEntry(At(4, 2), Samples.Proposal(1, bytes: 50).Payload).Size;
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxBacklogBytes = 2 * size - 1 }));

        var proposed = leader.Propose([.. Enumerable.Range(1, 4).Select(number => Samples.Proposal((ulong)number, bytes: 50))]);
        var afterApplied = proposed.State.Persisted().State.AcknowledgedBy(S2).Applied(2).State.Propose(Samples.Proposal(5));

        Assert.Equal(Index(3), proposed.State.LastLog.Index);
        Assert.Equal(
            [(Samples.Request(3), Busy("MaxBacklogBytes", 2 * size - 1)), (Samples.Request(4), Busy("MaxBacklogBytes", 2 * size - 1))],
            proposed.Answers());
        Assert.Equal(2, proposed.GetReason<Reason.ProposalsRejected>().Count);
        Assert.Empty(afterApplied.Answers());
    }

    [Fact]
    public void Committed_entries_count_as_pending_until_they_are_applied()
    {
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxPendingProposals = 2 }));

        var proposed = leader.Propose(Samples.Proposal(1), Samples.Proposal(2), Samples.Proposal(3));
        var committed = proposed.State.Persisted().State.AcknowledgedBy(S2);

        Assert.Equal((Samples.Request(3), Busy("MaxPendingProposals", 2)), Assert.Single(proposed.Answers()));
        Assert.Equal(proposed.State.LastLog.Index, committed.CommitIndex);
        Assert.Equal(Busy("MaxPendingProposals", 2), committed.Propose(Samples.Proposal(4)).Answer<RequestOutcome.Busy>());
        Assert.Empty(committed.Applied(2).State.Propose(Samples.Proposal(4)).Answers());
    }

    /// <summary>The outcome is not Busy, because a retry would not help.</summary>
    [Fact]
    public void Too_large_command_is_rejected()
    {
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxCommandBytes = 10 }));

        Assert.Empty(leader.Propose(Samples.Proposal(1, bytes: 10)).Answers());
        var reason = leader.Propose(Samples.Proposal(1, bytes: 11)).Answer<RequestOutcome.Rejected>().Reason;
        Assert.Contains("11 bytes, and MaxCommandBytes is 10", reason);
    }

    [Fact]
    public void Proposals_held_during_leadership_transfer_count_as_pending()
    {
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxPendingProposals = 2 }))
            .TransferLeadership(S2).State;
        leader = leader.Receive(S3, new Forward(T(4), Seq1(ClientScenario.CreateProposal(1)))).State;

        var forwarded = leader.Receive(S3, new Forward(T(4), Seq(ClientScenario.CreateProposal(2), ClientScenario.CreateProposal(3))));
        leader = forwarded.State;

        Assert.Equal(new ForwardReply(T(4), ClientScenario.CreateProposal(3).Request, Busy("MaxPendingProposals", 2)), forwarded.Reply());
        Assert.Equal(Busy("MaxPendingProposals", 2), leader.Propose(Samples.Proposal(3)).Answer<RequestOutcome.Busy>());
        Assert.Equal(
            new ForwardReply(T(4), ClientScenario.CreateProposal(3).Request, Busy("MaxPendingProposals", 2)),
            leader.Receive(S3, new Forward(T(4), Seq1(ClientScenario.CreateProposal(3)))).Reply());
    }

    [Fact]
    public void Size_limits_apply_to_proposals_held_during_leadership_transfer()
    {
        var size = new LogEntry(At(4, 2), Samples.Proposal(1, bytes: 50).Payload).Size;
        var limits = new Limits { MaxBacklogBytes = 2 * size - 1, MaxCommandBytes = 50 };
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(limits)).TransferLeadership(S2).State;

        var proposed = leader.Propose([.. Enumerable.Range(1, 4).Select(number => Samples.Proposal((ulong)number, bytes: 50))]);

        Assert.Equal(2, proposed.State.GetLeaderRole().Requests.Transfer.Map(transfer => transfer.HeldProposals.Count));
        Assert.Equal(
            [(Samples.Request(3), Busy("MaxBacklogBytes", 2 * size - 1)), (Samples.Request(4), Busy("MaxBacklogBytes", 2 * size - 1))],
            proposed.Answers());
        Assert.Contains("MaxCommandBytes is 50", leader.Propose(Samples.Proposal(1, bytes: 51)).Answer<RequestOutcome.Rejected>().Reason);
    }

    [Fact]
    public void Held_proposals_count_toward_backlog_limit_which_is_inclusive()
    {
        var size = new LogEntry(At(4, 2), Samples.Proposal(1, bytes: 50).Payload).Size;
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxBacklogBytes = size }))
            .TransferLeadership(S2).State;

        var first = leader.Propose(Samples.Proposal(1, bytes: 50));
        var second = first.State.Propose(Samples.Proposal(2, bytes: 50));
        var third = second.State.Propose(Samples.Proposal(3));

        Assert.Empty(first.Answers().Concat(second.Answers()));
        Assert.Equal(Busy("MaxBacklogBytes", size), third.Answer<RequestOutcome.Busy>());
    }

    [Fact]
    public void Follower_rejects_proposals_above_limit_of_forwarded_proposals()
    {
        var follower = Given.FollowerOf(S2) with { Options = Given.SettingsWith(new() { MaxPendingProposals = 2 }) };
        follower = follower.Propose(ClientScenario.CreateProposal(1)).State;

        var second = follower.Propose(ClientScenario.CreateProposal(2), ClientScenario.CreateProposal(4));
        follower = second.State;
        Assert.Equal((ClientScenario.CreateProposal(4).Request, Busy("MaxPendingProposals", 2)), Assert.Single(second.Answers()));
        Assert.Equal(Seq1(ClientScenario.CreateProposal(2)), second.MessageTo<Forward>(S2).Proposals);

        var third = follower.Propose(ClientScenario.CreateProposal(3));
        var afterReply = follower
            .Receive(S2, new ForwardReply(T(3), ClientScenario.CreateProposal(1).Request, new RequestOutcome.Unknown())).State;

        Assert.Equal(Busy("MaxPendingProposals", 2), third.Answer<RequestOutcome.Busy>());
        Assert.Empty(third.Sends());
        Assert.Empty(afterReply.Propose(ClientScenario.CreateProposal(3)).Answers());
    }

    private static RequestOutcome.Busy Busy(string limit, int value) => new($"{limit} is {value}");
}

using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>When a leader starts a comparison of the states, and what the members do with the digests.</summary>
public class StateChecksTests
{
    private static readonly StateDigest Own = new(Index(5), Schema: 1, Value: 7), Other = Own with { Value = 8 };

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    [InlineData(10_000, false)]
    public void Leader_appends_a_check_after_the_interval(int intervalMs, bool appends)
    {
        var log = CreateLeader(intervalMs).TickAtDeadline().State.Log;

        Assert.Equal(appends, log[log.LastIndex].Payload is Payload.CheckState);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Leader_that_knows_a_difference_checks_again_after_20_seconds(bool differs)
    {
        var leader = Report(Compute(CreateLeader(intervalMs: 300_000), Own), S2, differs ? Other : Own);

        var log = StateChecks.StartCheckIfDue(leader with { Now = leader.Now + Ms(20_000) }).State.Log;

        Assert.Equal(differs, log[log.LastIndex].Payload is Payload.CheckState);
    }

    [Fact]
    public void Leader_appends_no_check_before_the_previous_one_is_applied() =>
        Assert.Null(CreateLeader().TickAtDeadline().State.TickAtDeadline().Persist());

    [Fact]
    public void Leader_appends_no_check_during_a_leadership_transfer() =>
        Assert.Null(CreateLeader().TransferLeadership(S2).State.TickAtDeadline().Persist());

    [Fact]
    public void Node_sends_its_digest_to_all_other_members() =>
        Assert.Equal([S2, S3], Given.Follower().Process(new Input.DigestComputed(Own)).ReceiversOf<ReportDigest>());

    [Fact]
    public void Different_digest_raises_an_alarm_whichever_arrives_first() => Assert.All(
        [Report(Compute(Given.Follower(), Own), S2, Other), Compute(Report(Given.Follower(), S2, Other), Own)],
        node => Assert.Contains("S1 differs from that of S2 after", Assert.Single(node.Alarms).Message, StringComparison.Ordinal));

    [Fact]
    public void Digests_of_other_indexes_schemas_and_of_non_members_are_not_compared() => Assert.All(
        [(S2, Other with { Index = Index(6) }), (S2, Other with { Schema = 2 }), (S4, Other)],
        report => Assert.Empty(Report(Compute(Given.Follower(), Own), report.Item1, report.Item2).Alarms));

    [Fact]
    public void Alarm_ends_only_when_the_different_member_agrees_again()
    {
        var next = Own with { Index = Index(9) };
        var node = Report(Compute(Report(Compute(Given.Follower(), Own), S2, Other), next), S3, next);

        Assert.Single(node.Alarms);
        Assert.Empty(Report(node, S2, next).Alarms);
    }

    [Fact]
    public void Delayed_digest_does_not_replace_a_newer_one() =>
        Assert.Single(Compute(Report(Report(Given.Follower(), S2, Other), S2, Own with { Index = Index(1) }), Own).Alarms);

    private static NodeState Compute(NodeState node, StateDigest digest) => node.Process(new Input.DigestComputed(digest)).State;

    private static NodeState Report(NodeState node, NodeId from, StateDigest digest) =>
        node.Receive(from, new ReportDigest(node.CurrentTerm, digest)).State;

    private static NodeState CreateLeader(int intervalMs = 1) =>
        Given.EstablishedLeader(settings: Given.Settings with { StateCheckInterval = Ms(intervalMs) });
}

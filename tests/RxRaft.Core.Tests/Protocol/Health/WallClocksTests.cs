using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Which wall clock timestamps the commands. A clock is given by its offset from that of S1, in milliseconds.</summary>
public sealed class WallClocksTests
{
    private static readonly TimeSpan OwnClock = TimeSpan.FromDays(700_000);

    private readonly NodeState node = SetClock(Given.FollowerOf(S2), 0).State;

    [Theory]
    [InlineData(2_000, 60_000, 0, true)]
    [InlineData(-2_000, 60_000, 0, true)]
    [InlineData(60_000, 61_000, 60_000, true)]
    [InlineData(2_001, 60_000, 0, false)]
    [InlineData(-2_001, 60_000, -2_001, false)]
    public void Cluster_clock_is_that_of_a_majority_or_else_the_earliest(int ofS2, int ofS3, int expected, bool isConfirmed)
    {
        var state = ReadBoth(ofS2, ofS3);

        Assert.Equal((expected, isConfirmed), (GetClusterClock(state), WallClocks.IsConfirmed(state)));
    }

    [Fact]
    public void Clock_that_was_outvoted_does_not_count_as_the_earliest() =>
        Assert.Equal(0, GetClusterClock(node.Receive(S2, CreateReading(node, -60_000) with { IsOutvoted = true }).State));

    [Theory]
    [InlineData(2_000, 2_000, 0)]
    [InlineData(2_001, 0, 2)]
    [InlineData(-2_001, 0, 2)]
    public void Jump_of_the_own_clock_is_outvoted_and_the_others_are_asked_again(int jump, int expected, int requests)
    {
        var step = SetClock(ReadBoth(0, 0), jump);

        Assert.Equal((expected, requests), (GetClusterClock(step.State), step.ReceiversOf<ReadClock>().Length));
    }

    [Fact]
    public void Agreement_outlasts_its_readings()
    {
        var later = Wait(ReadBoth(60_000, 60_000), 15_001).State;

        Assert.Equal((60_000, 0), (GetClusterClock(later), later.Clock.Peers.Count));
        Assert.Empty(later.Alarms);
    }

    [Theory]
    [InlineData(300, true)]
    [InlineData(301, false)]
    public void Reading_must_arrive_within_an_election_timeout(int delay, bool counts) =>
        Assert.Equal(counts, node.Receive(S2, CreateReading(node, 0), delay).State.Clock.IsAgreed);

    [Fact]
    public void Node_of_another_cluster_is_neither_believed_nor_answered()
    {
        var stranger = FoundedCluster.GetInfo(S2, Given.Settings) with { Cluster = new(99) };

        node.Receive(S2, CreateReading(node, 0) with { Sender = stranger }).IsIgnored(node, IgnoreCause.UnexpectedReply);
        node.Receive(S2, new ReadClock(T(3), node.Now) { Sender = stranger }).ChangesNothing(node);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(60_000, true)]
    public void Node_reports_its_own_clock_and_whether_that_is_outvoted(int others, bool isOutvoted)
    {
        var reply = ReadBoth(others, others).Receive(S2, new ReadClock(T(3), node.Now), afterMs: 0).Reply();

        Assert.Equal(CreateReading(node, 0) with { IsOutvoted = isOutvoted }, reply);
    }

    [Theory]
    [InlineData(60_000, 60_000, "behind that of the majority")]
    [InlineData(-60_000, -60_000, "ahead of that of the majority")]
    [InlineData(-60_000, 60_000, "ahead of that of S2 and behind that of S3. No majority agrees, so commands get the earliest time")]
    public void Alarm_says_how_the_clocks_differ(int ofS2, int ofS3, string text) =>
        Assert.Contains(text, Assert.Single(Wait(ReadBoth(ofS2, ofS3), 50).State.Alarms).Message);

    [Fact]
    public void Node_of_the_majority_has_no_alarm() => Assert.Empty(Wait(ReadBoth(0, 60_000), 50).State.Alarms);

    [Theory]
    [InlineData(null, 50)]
    [InlineData(60_000, 1_000)]
    [InlineData(0, 5_000)]
    public void Clocks_are_read_more_often_while_they_are_unknown_or_differ(int? others, int interval)
    {
        var compared = Wait(others is { } offset ? ReadBoth(offset, offset) : node, 50).State;

        Assert.Empty(Wait(compared, interval - 1).ReceiversOf<ReadClock>());
        Assert.Equal([S2, S3], Wait(compared, interval).ReceiversOf<ReadClock>());
    }

    [Fact]
    public void Clock_that_was_just_read_is_not_read_again() => Assert.Empty(Wait(ReadBoth(0, 0), 50).ReceiversOf<ReadClock>());

    [Fact]
    public void New_leader_waits_for_an_agreement_for_at_most_an_election_timeout()
    {
        var leader = SetClock(Given.Candidate(), 0).State.Receive(S2, Messages.VoteGranted(4)).State;

        Assert.True(WallClocks.AwaitsWallClock(Wait(leader, 299).State));
        Assert.False(WallClocks.AwaitsWallClock(Wait(leader, 300).State));
        Assert.False(WallClocks.AwaitsWallClock(leader.Receive(S2, CreateReading(leader, 0)).State));
    }

    [Fact]
    public void Reading_counts_for_15_seconds() => Assert.Equal(2, Wait(ReadBoth(0, 0), 15_000).State.Clock.Peers.Count);

    [Fact]
    public void Node_that_is_no_member_asks_for_no_clocks() =>
        Assert.Empty(SetClock(Given.FollowerOf(S2, cluster: ClusterConfiguration.Of(2, 3)), 0).ReceiversOf<ReadClock>());

    private NodeState ReadBoth(int ofS2, int ofS3) =>
        node.Receive(S2, CreateReading(node, ofS2), afterMs: 0).State.Receive(S3, CreateReading(node, ofS3), afterMs: 0).State;

    private static ReadClockReply CreateReading(NodeState state, int offset) =>
        new(state.CurrentTerm, state.Now, (long)(OwnClock + state.Now.SinceStart).TotalMilliseconds + offset);

    private static Transition SetClock(NodeState state, int offset) => state.Process(new Input.WallClockChanged(OwnClock + Ms(offset)));

    /// <summary>Any step compares the clocks when that is due. A tick could also start an election.</summary>
    private static Transition Wait(NodeState state, int milliseconds) => state.Process(new Input.ReachabilityChanged([]), milliseconds);

    private static int GetClusterClock(NodeState state) => (int)((TimeSpan)state.Clock.ClusterClockStart - OwnClock).TotalMilliseconds;
}

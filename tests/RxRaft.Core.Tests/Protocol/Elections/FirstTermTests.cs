namespace RxRaft.Tests;

/// <summary>Which clock gives the term of the first election after a start. Each clock is given as days since 1970.</summary>
public sealed class FirstTermTests
{
    private const int Today = 20_000;

    [Theory]
    [InlineData(Today - 365)]
    [InlineData(Today + 365)]
    public void Wrong_clock_of_the_candidate_is_outvoted(int own) =>
        Assert.Equal(Today, GetDay(Read(Read(WinPreVote(Start(own)), S2, Today), S3, Today)));

    [Fact]
    public void Two_clocks_that_agree_are_enough() => Assert.Equal(Today, GetDay(Read(WinPreVote(Start(Today)), S2, Today)));

    [Fact]
    public void Clock_that_is_set_after_the_start_counts() =>
        Assert.Equal(Today, GetDay(Read(WinPreVote(SetClock(Start(1), Today)), S2, Today)));

    [Fact]
    public void Without_an_agreement_the_second_pre_vote_takes_the_earliest_clock()
    {
        var waiting = Read(WinPreVote(Start(Today + 365)), S2, Today);

        Assert.IsType<Role.PreCandidate>(waiting.Role);
        Assert.Equal(Today, GetDay(WinPreVote(waiting)));
    }

    [Fact]
    public void Two_starts_within_one_election_timeout_have_different_terms()
    {
        var first = Start(Today);
        var second = first.Process(new Input.WallClockChanged(GetNoon(Today) + TimeSpan.FromMilliseconds(10))).State;

        Assert.Equal(Election.GetElectionTerm(first).Value + 10, Election.GetElectionTerm(second).Value);
    }

    private static TimeSpan GetNoon(int day) => new(DateTime.UnixEpoch.AddDays(day + 0.5).Ticks);

    private static int GetDay(NodeState candidate) => TimeSpan.FromMilliseconds((long)candidate.CurrentTerm.Value).Days;

    private static NodeState Start(int day) => SetClock(Given.Started() with { Options = Given.Settings with { MinTerm = 1 } }, day);

    private static NodeState SetClock(NodeState state, int day) => state.Process(new Input.WallClockChanged(GetNoon(day))).State;

    private static NodeState WinPreVote(NodeState state)
    {
        var preCandidate = state.TickAtDeadline().State;
        return preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State;
    }

    private static NodeState Read(NodeState state, NodeId voter, int day) =>
        state.Receive(voter, new RaftMessage.ReadClockReply(state.CurrentTerm, state.Now, (long)GetNoon(day).TotalMilliseconds)).State;
}

namespace RxRaft.Samples.Playground.Tests;

public sealed class PlaybackTests
{
    private static readonly TimeSpan Frame = TimeSpan.FromMilliseconds(1);

    private readonly Simulation simulation = Simulation.Create(seed: 1);

    [Fact]
    public void Player_runs_the_simulation_only_while_it_plays()
    {
        var player = new Player(simulation);
        player.Advance(Frame);
        Assert.Equal(TimeSpan.Zero, simulation.Duration);

        player.Play();
        for (var i = 0; i < 400; i++) player.Advance(Frame);

        Assert.Equal((400 * Frame, 400 * Frame, true), (player.Time, simulation.Duration, player.IsAtEnd));
        Assert.NotNull(player.Moment.FindLeader());
    }

    [Fact]
    public void Step_at_the_end_adds_one_moment_and_stays_at_the_end()
    {
        var player = new Player(simulation);
        for (var index = 1; index < 50; index++)
        {
            player.StepForward();
            Assert.Equal((index, true), (player.Index, player.IsAtEnd));
        }
    }

    [Fact]
    public void Step_in_a_silent_cluster_returns()
    {
        var player = new Player(simulation.Run("crash S1 S2 S3 S4 S5"));
        player.SeekEnd();

        player.StepForward();

        Assert.Equal((1, TimeSpan.FromSeconds(1)), (player.Index, player.Time));
    }

    [Fact]
    public void Step_back_pauses_and_stops_at_the_first_moment()
    {
        var player = new Player(simulation.RunFor(300));
        player.Seek(1);
        player.Play();

        player.StepBack();
        player.StepBack();

        Assert.Equal((0, false), (player.Index, player.IsPlaying));
    }

    [Fact]
    public void Player_stops_at_each_given_moment_even_among_simultaneous_ones()
    {
        var player = new Player(simulation.RunFor(300), isFixed: true);
        for (var index = 1; index < 30; index++)
        {
            player.Play(index);
            for (var i = 0; i < 300; i++) player.Advance(Frame);
            Assert.Equal((index, simulation[index].Event.At, false), (player.Index, player.Time, player.IsPlaying));
        }
    }

    [Fact]
    public void Fixed_timeline_plays_at_most_30_moments_in_a_frame_and_keeps_its_end()
    {
        var player = new Player(simulation.RunFor(500), isFixed: true);
        player.Play();

        player.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(30, player.Index);

        for (var i = 0; i < 20; i++) player.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((500 * Frame, true, false), (simulation.Duration, player.IsAtEnd, player.IsPlaying));
    }

    [Theory]
    [InlineData("won ELECTION", 1)]
    [InlineData("electionwon", 1)]
    [InlineData("s2 crashed", 1)]
    [InlineData("s1 crashed", 0)]
    public void Search_needs_all_words_in_any_case_and_order(string query, int matches)
    {
        var search = new EventSearch(simulation.Run("crash S2", 500), query);

        while (!search.IsDone) search.Continue(TimeSpan.Zero);

        Assert.Equal(matches, search.Matches.Count);
    }

    [Fact]
    public void Search_stops_after_50_matches_and_another_one_continues()
    {
        for (var i = 0; i < 60; i++) simulation.Execute("heal");

        var first = new EventSearch(simulation, "restored");
        first.Continue(TimeSpan.MaxValue);
        var second = new EventSearch(simulation, "restored", first.NextIndex);
        second.Continue(TimeSpan.MaxValue);

        Assert.Equal(50, first.Matches.Count);
        Assert.Equal(simulation.GetEvents(1), first.Matches.Concat(second.Matches));
    }

    [Fact]
    public void Recent_events_are_the_last_30_that_are_not_routine_after_any_move()
    {
        var run = SelfCheck.Run(seed: 1, minSeconds: 0);
        var recent = new RecentEvents(run);

        foreach (var index in new[] { 0, 1, 20, run.Count - 1, 100, 99, 0 })
            Assert.Equal(
                run.GetEvents(0).Take(index + 1).Where(item => !EventText.IsRoutine(item)).Reverse().Take(30), recent.GetUpTo(index));
    }

    [Fact]
    public void Recent_events_are_the_same_list_after_routine_steps()
    {
        var recent = new RecentEvents(simulation.RunFor(500));

        Assert.Same(recent.GetUpTo(simulation.Count - 1), recent.GetUpTo(simulation.RunFor(200).Count - 1));
    }

    [Fact]
    public void Every_input_is_described_in_a_sentence() =>
        Assert.All(SelfCheck.Run(seed: 1, minSeconds: 0).GetEvents(0), item => Assert.Matches("^[A-Z]", EventText.DescribeInput(item)));
}

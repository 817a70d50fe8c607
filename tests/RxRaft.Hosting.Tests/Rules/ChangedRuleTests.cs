using System.Linq;
using System.Reactive.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting.Rules;

/// <summary>A second release changes the limit of 500, or a text, and has no feature level.</summary>
public sealed class ChangedRuleTests : IDisposable
{
    private static readonly Till Higher = new(limit: 1_000), Lower = new(limit: 300), Reworded = new(text: "goodbye");

    private readonly Installation test = new();

    public ChangedRuleTests()
    {
        test.Withdraw(50);
        test.Wait(5);
    }

    [Fact]
    public void Canary_withholds_a_result_that_the_majority_contradicts_and_stops_at_once()
    {
        var canary = StartCanary(Higher);
        var start = test.Cluster.Now;

        Assert.Throws<RaftRequestException>(() => test.Withdraw(800, at: canary));

        Assert.InRange(test.Cluster.Now - start, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        Assert.Equal([canary], test.Stopped);
        Assert.Matches(
            $@"#\d+ \('withdraw'\) has different results at {canary} \(build \w{{8}}\) and S\d \(build \w{{8}}\)",
            test.FindAlarm(canary, AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Majority_answers_beside_a_canary_that_contradicts_it()
    {
        var canary = StartCanary(Higher);

        Assert.False(test.Withdraw(800).Receipt.IsPaid);

        test.Wait(2);
        Assert.Equal([canary], test.Stopped);
    }

    [Theory]
    [InlineData(0.05), InlineData(5)]
    public void Canary_is_rolled_back_without_an_option(double secondsAfterTheCommand)
    {
        var canary = StartCanary(Higher);
        _ = test.Begin(canary, test.CreateWithdrawal(800));
        test.Wait(secondsAfterTheCommand);

        test.Roll(new Till(), canary);

        Assert.False(test.Read<Cash>(canary).Receipts[2].IsPaid);
        Assert.Empty(test.Alarms);
    }

    [Fact]
    public void Last_old_node_acknowledges_nothing_that_the_upgraded_majority_lacks()
    {
        var last = test.Leader;
        test.Roll(Lower, test.Followers);

        Assert.Throws<RaftRequestException>(() => test.Withdraw(400, at: last));

        test.Roll(Lower, last);
        Assert.False(test.Read<Cash>(last).Receipts[2].IsPaid);
        Assert.Empty(test.Alarms);
    }

    [Fact]
    public void Two_builds_without_the_third_voter_withhold_only_the_result_that_differs()
    {
        var canary = StartCanary(Higher);
        var leader = test.Leader;
        test.Stop(test.Followers.Single(node => node != canary));

        Assert.Throws<RaftRequestException>(() => test.Withdraw(800, at: leader));

        Assert.True(test.Withdraw(10, at: leader).Receipt.IsPaid);
        Assert.Empty(test.Stopped);
    }

    [Theory]
    [InlineData(0), InlineData(0.5), InlineData(5)]
    public void Nodes_that_are_killed_after_an_answer_do_not_replay_it_with_another_result(double seconds)
    {
        test.Withdraw(400);
        test.Wait(seconds);

        test.KillAllAndStart(Lower);

        Assert.Equal(test.Cluster.Nodes, test.Stopped);
        Assert.All(test.Stopped, node => Assert.Matches(
            @"\('withdraw'\) has another result with this build \(\w{8}\) than with the build \w{8}",
            test.FindAlarm(node, AlarmKind.ApplyStopped)));
        test.KillAllAndStart(new Till());
        Assert.True(test.Read<Cash>(test.Leader).Receipts[2].IsPaid);
    }

    [Fact]
    public void Node_that_has_missed_a_command_does_not_serve_alone_by_the_rule_at_which_the_others_have_stopped()
    {
        var (away, others) = (test.Followers[0], new[] { test.Leader, test.Followers[1] });
        test.Stop(away);
        test.Withdraw(400);
        test.Wait(1);
        test.Stop(others[0]);
        test.Start(away, Lower);
        test.Wait(5);

        test.Roll(Lower, others);

        Assert.DoesNotContain(away, test.Stopped);
        Assert.Throws<RaftRequestException>(() => test.Read<Cash>(away));
    }

    [Fact]
    public void Single_node_that_is_killed_after_an_answer_does_not_replay_it_with_another_result()
    {
        using var single = new Installation(nodes: 1);
        single.Withdraw(400);

        single.KillAllAndStart(Lower);

        Assert.Single(single.Stopped);
    }

    [Fact]
    public void Result_that_differs_without_the_state_is_lost_and_stops_no_node()
    {
        var canary = StartCanary(Reworded);

        Assert.Throws<ResultLostException>(() => test.Withdraw(40, at: canary));

        Assert.True(test.Read<Cash>(canary).Receipts[2].IsPaid);
        Assert.Empty(test.Alarms);
        Assert.Contains(test.Log, line => line.Contains("('withdraw') has different results", StringComparison.Ordinal));
    }

    [Fact]
    public void Results_that_differ_without_the_state_stop_no_node_of_a_rolling_update_under_load()
    {
        using var load = Observable.Interval(TimeSpan.FromMilliseconds(37), test.Cluster.Scheduler).Subscribe(number =>
        {
            var node = test.Cluster.Nodes[(int)(number % 3)];
            if (test.Cluster.IsRunning(node)) _ = test.Begin(node, test.CreateWithdrawal(10));
        });

        test.Roll(Reworded, test.Cluster.Nodes);

        Assert.Empty(test.Alarms);
        Assert.Equal("goodbye", test.Withdraw(40).Text);
    }

    [Fact]
    public void Repeated_key_gets_no_result_that_a_later_release_has_computed()
    {
        var command = test.CreateWithdrawal(40);
        Repeat(command, at: test.Leader);

        test.Roll(Reworded, test.Cluster.Nodes);

        Assert.All(test.Cluster.Nodes, node => Assert.Throws<ResultLostException>(() => Repeat(command, at: node)));
        Assert.Equal("goodbye", test.Withdraw(40).Text);
        Assert.Empty(test.Alarms);
    }

    [Fact]
    public void Repeated_key_gets_no_result_that_a_canary_has_computed_beside_the_first_answer()
    {
        var canary = StartCanary(Reworded);
        var command = test.CreateWithdrawal(40);
        Assert.Equal("thanks", Repeat(command, at: test.Leader).Text);

        test.Roll(Reworded, test.Cluster.Nodes.Except([canary]));

        Assert.All(test.Cluster.Nodes, node => Assert.Throws<ResultLostException>(() => Repeat(command, at: node)));
    }

    [Fact]
    public void Canary_that_wins_an_election_hands_over_to_the_build_of_the_majority()
    {
        var canary = StartCanary(Higher);
        var hasLed = false;
        using var roles = test.Cluster[canary].Role.Subscribe(role => hasLed |= role == NodeRole.Leader);

        for (var i = 0; i < 20 && !hasLed; i++)
        {
            var leader = test.Leader;
            test.Cluster.KillProcess(leader);
            test.Wait(5);
            test.Start(leader, new Till());
            test.Wait(5);
        }

        Assert.True(hasLed);
        Assert.NotEqual(canary, test.Leader);
    }

    [Fact]
    public void Leader_stays_if_the_other_build_has_a_quorum_only_with_a_voter_that_is_away()
    {
        var (leader, followers) = (test.Leader, test.Followers);
        test.Roll(Higher, followers[0]);
        test.Stop(followers[0]);
        test.Wait(5);

        test.Cluster.KillProcess(followers[1]);
        test.Start(followers[1], Higher);
        test.Wait(30);

        Assert.Equal(leader, test.Leader);
    }

    [Fact]
    public void Nodes_with_equal_builds_compare_no_results()
    {
        test.Roll(new Till(isRefactored: true), test.Cluster.Nodes);
        var rounds = 0;
        using var counter = test.Cluster.Events.OfType<SimulationEvent.Stepped>()
            .Subscribe(step => rounds += step.Transition.State.StateCheck.Round is null ? 0 : 1);

        foreach (var node in test.Cluster.Nodes) test.Withdraw(10, at: node);

        Assert.Equal(0, rounds);
    }

    public void Dispose() => test.Dispose();

    private Answer Repeat(Withdraw command, NodeId at) => test.Await(test.Begin(at, command, "request-17"));

    /// <summary>Waits until the early checks after its start have become rare.</summary>
    private NodeId StartCanary(Till release)
    {
        var canary = test.Followers[0];
        test.Roll(release, canary);
        test.Wait(600);
        return canary;
    }
}

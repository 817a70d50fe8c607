using System.Reactive.Concurrency;
using System.Reactive.Subjects;

namespace RxRaft.Samples;

public sealed class SteppingTests : IDisposable
{
    private readonly SimulationDriver driver = new();

    public void Dispose() => driver.Dispose();

    [Fact]
    public void Crashed_leader_is_replaced_only_after_the_pause()
    {
        var pausedAt = driver.Cluster.Now;
        driver.SelectAndPress(driver.Leader, ' ', 'c');
        driver.RunFor(seconds: 1);
        Assert.Equal(pausedAt, driver.Cluster.Now);
        Assert.Null(driver.Cluster.Leader);

        driver.Press(' ');
        driver.RunFor(seconds: 1);
        Assert.NotNull(driver.Cluster.Leader);
    }

    [Fact]
    public void Step_pauses_a_running_simulation()
    {
        Assert.DoesNotContain("PAUSED", driver.GetLines(80, 24)[0], StringComparison.Ordinal);

        driver.Press('s');

        Assert.Contains("PAUSED", driver.GetLines(80, 24)[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Steps_show_the_messages_of_an_election_in_order()
    {
        var steps = StepThroughElection();

        var (leader, voter) = (driver.Leader, toSeq(driver.Cluster.RunningNodes).Filter(node => node != driver.Leader).Head);
        Assert.Equal(
            Seq(
                $"{leader} → {voter}  PreVote in T1, log T1#1",
                $"{voter} → {leader}  PreVote reply in T1: granted",
                $"{leader} → {voter}  RequestVote in T2, log T1#1",
                $"{voter} → {leader}  RequestVote reply in T2: granted",
                $"{leader} → {voter}  First heartbeat in T2"),
            GetMessages(steps.Flatten()).Filter(text => text.Contains($"{voter}", StringComparison.Ordinal)));
    }

    [Fact]
    public void Step_delivers_at_most_one_message() =>
        Assert.All(StepThroughElection(), step => Assert.InRange(GetMessages(step).Count, 0, 1));

    [Fact]
    public void Step_includes_the_reaction_to_its_message()
    {
        var victory = Assert.Single(StepThroughElection(), step => step.Exists(line => StartsWith(line, "Election won")));

        Assert.EndsWith("RequestVote reply in T2: granted", victory.Head.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Stepping_does_not_change_what_happens()
    {
        using var running = new SimulationDriver();
        running.SelectAndPress(running.Leader, 'c');
        running.RunFor(seconds: 5);

        StepThroughElection();

        Assert.Equal(running.Events, driver.Events);
    }

    [Fact]
    public void Step_in_a_healthy_cluster_ends_without_an_event()
    {
        var start = driver.Cluster.Now;

        Assert.Empty(driver.Step());
        Assert.Equal(SteppableSimulation.LongestStep.TotalSeconds, (driver.Cluster.Now - start).TotalSeconds, precision: 3);
    }

    [Fact]
    public void Node_that_hears_its_leader_refuses_a_pre_vote()
    {
        var follower = driver.Follower;
        driver.Cluster.Network.BlockLink(driver.Leader, follower);
        driver.RunFor(seconds: 1);

        var refusal = $"{follower}  PreVote reply in T1: refused";
        Assert.Contains(GetMessages(driver.Events), text => text.EndsWith(refusal, StringComparison.Ordinal));
    }

    [Fact]
    public void Isolated_node_has_one_lost_request_for_each_peer_in_the_list()
    {
        driver.SelectAndPress(driver.Follower, 'i');
        driver.RunFor(seconds: 10);

        const string Loss = "PreVote in T1, log T1#1; lost: link cut";
        Assert.Equal(4, GetMessages(driver.Events).Count(text => text.EndsWith(Loss, StringComparison.Ordinal)));
    }

    [Fact]
    public void Hidden_messages_are_skipped_by_steps_and_can_be_shown_later()
    {
        driver.Press('m');
        var steps = StepThroughElection();
        Assert.Empty(GetMessages(steps.Flatten()));
        Assert.Contains(steps.Flatten(), line => StartsWith(line, "Election won"));

        driver.Press('m');
        Assert.Contains(GetMessages(driver.Events), text => text.EndsWith("First heartbeat in T2", StringComparison.Ordinal));
    }

    [Fact]
    public void Simulated_time_follows_the_speed_and_omits_a_pause()
    {
        var realTime = new HistoricalScheduler();
        using var actions = new Subject<Action<SteppableSimulation>>();
        var simulated = TimeSpan.Zero;
        using var loop = SimulationLoop.Run(speed: 0.1, actions, realTime).Subscribe(status => simulated = status.At);

        foreach (var seconds in (int[])[1, 60, 2])
        {
            realTime.AdvanceBy(TimeSpan.FromSeconds(seconds));
            actions.OnNext(simulation => simulation.TogglePause());
        }

        Assert.Equal(TimeSpan.FromMilliseconds(300), simulated);
    }

    private static Seq<string> GetMessages(Seq<EventLine> lines) =>
        lines.Filter(line => line.Severity == Severity.Message).Map(line => line.Text).Strict();

    private static bool StartsWith(EventLine line, string text) => line.Text.StartsWith(text, StringComparison.Ordinal);

    /// <summary>Pauses, crashes the leader, and steps until nothing happens any more. Returns the lines of each step.</summary>
    private Seq<Seq<EventLine>> StepThroughElection()
    {
        driver.SelectAndPress(driver.Leader, ' ', 'c');
        var steps = Seq<Seq<EventLine>>();
        for (var lines = driver.Step(); !lines.IsEmpty; lines = driver.Step())
        {
            steps = steps.Add(lines);
            Assert.InRange(steps.Count, 1, 100);
        }

        return steps;
    }
}

using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.SimulationExtensions;

namespace RxRaft.Samples.Playground.Tests;

public sealed class SimulationTests
{
    private readonly Simulation simulation;
    private readonly NodeId leader;
    private readonly NodeId follower;

    public SimulationTests() => simulation = StartWithLeader(out leader, out follower);

    [Fact]
    public void First_moment_shows_five_of_seven_nodes() => Assert.Equal((5, 7), (simulation[0].Nodes.Count, simulation.AllNodes.Count));

    [Fact]
    public void First_leader_is_elected_within_30_moments() => Assert.NotNull(simulation[30].FindLeader());

    [Fact]
    public void Results_of_requests_are_moments()
    {
        simulation.Run($"put {follower} x 1", 200).Run($"get {leader} x", 100);

        Assert.Equal(["Request: put x 1", "Result of put x 1: done", "Request: get x", "Result of get x: 1"], simulation.GetTexts()[1..]);
        var log = simulation.GetNode(leader).State.Log;
        Assert.Equal("put x 1", Simulation.DescribeCommand((Payload.Command)log[log.LastIndex].Payload));
    }

    [Fact]
    public async Task Requests_that_wait_for_one_session_stay_in_virtual_time_without_a_context()
    {
        void Propose() => simulation.Run($"put {leader} a 1").Run($"put {leader} b 2").Run($"put {leader} c 3", 100);

        await Task.Run(Propose);

        Assert.Equal(["Result of put a 1: done", "Result of put b 2: done\nResult of put c 3: done"], simulation.GetTexts()[4..]);
    }

    [Fact]
    public void Command_of_another_state_machine_has_no_description() =>
        Assert.Null(Simulation.DescribeCommand(new Payload.Command(default, 0, new byte[] { 1, 2 })));

    [Theory]
    [InlineData("crash", ProcessStatus.Down, "start")]
    [InlineData("pause", ProcessStatus.Paused, "resume")]
    public void Stopped_leader_is_replaced_and_returns_as_a_follower(string stop, ProcessStatus status, string proceed)
    {
        var state = simulation.GetNode(leader).State;

        var stopped = simulation.Run($"{stop} {leader}", 1_000).GetNode(leader);
        var successor = simulation[^1].FindLeader()!.Self;
        var returned = simulation.Run($"{proceed} {leader}", 200).GetNode(leader);

        Assert.Equal(status, stopped.Status);
        Assert.Same(state, stopped.State);
        Assert.Equal((ProcessStatus.Running, successor), (returned.Status, (NodeId)returned.State.LeaderId));
    }

    [Fact]
    public void Leadership_is_transferred() =>
        Assert.Equal(follower, simulation.Run($"transfer-leadership {leader} {follower}", 100)[^1].FindLeader()!.Self);

    [Fact]
    public void Spare_node_starts_when_it_is_added()
    {
        simulation.Run($"change-members {leader} S1 S2 S3 S4 S5 S6", 500);

        Assert.Equal(6, simulation[^1].Nodes.Count);
        Assert.True(simulation.GetNode(new(6)).State.IsVoter);
    }

    [Fact]
    public void Impossible_request_is_rejected_by_the_node() =>
        Assert.Contains(": rejected: ", simulation.Run($"change-members {leader}", 10).GetTexts()[^1], StringComparison.Ordinal);

    [Fact]
    public void Link_is_cut_in_one_direction() => Assert.Equal([(new(1), new(2))], simulation.Run("cut S1 S2")[^1].CutLinks);

    [Fact]
    public void Single_link_of_an_isolated_node_can_be_restored()
    {
        var isolated = simulation.Run("isolate S1")[^1].CutLinks;

        Assert.Equal(8, isolated.Count);
        Assert.Equal([(new(2), new(1))], isolated.Except(simulation.Run("restore S2 S1")[^1].CutLinks));
        Assert.Empty(simulation.Run("reconnect S1")[^1].CutLinks);
    }

    [Fact]
    public void Unchanged_cut_links_are_the_same_list() =>
        Assert.Same(simulation.Run("cut S1 S2")[^1].CutLinks, simulation.Run("cut S1 S2", 100)[^1].CutLinks);

    [Fact]
    public void Every_message_is_in_flight_from_its_sending_to_its_arrival()
    {
        var run = SelfCheck.Run(seed: 1, minSeconds: 0);
        var receipts = run.GetEvents(0).Where(item => item.Input is Input.Receive).ToList();

        Assert.NotEmpty(receipts);
        Assert.All(receipts, receipt =>
        {
            var message = ((Input.Receive)receipt.Input!).Message;
            bool IsReceived(MessageInFlight flight) => ReferenceEquals(flight.Message, message) && flight.To == receipt.Node;
            Assert.Contains(run[run.FindIndex(receipt.At - TimeSpan.FromMilliseconds(9.9))].Messages, IsReceived);
            Assert.DoesNotContain(run[receipt.Index].Messages, IsReceived);
        });
    }

    [Fact]
    public void Every_step_follows_from_its_input_and_the_state_before() =>
        Assert.All(SelfCheck.Run(seed: 2, minSeconds: 0).GetMoments().Where(moment => moment.Event.Input is not null), moment =>
        {
            var node = moment.FindNode($"{moment.Event.Node}")!;
            var expected = Raft.Step(node.StateBefore!, moment.Event.Input!).State;
            Assert.Equal((expected.Now, expected.LastLog, expected.Round), (node.State.Now, node.State.LastLog, node.State.Round));
            Assert.Equal(moment.Event.Index, node.LastStep.Index);
        });

    [Theory]
    [InlineData("", "a command begins with one of put, get")]
    [InlineData("run 1000s", "a command begins with one of put, get")]
    [InlineData("put S1 x", "put needs a value")]
    [InlineData("put S1 x a&b", "an argument consists of 1 to 16 letters or digits")]
    [InlineData("isolate S8", "there is no node S8")]
    [InlineData("crash S1 S6", "S6 is not running")]
    [InlineData("crash S1 S1", "S1 occurs twice")]
    [InlineData("change-members S7 S6", "S7 is not running")]
    public void Wrong_command_gets_an_error_and_changes_nothing(string command, string problem)
    {
        var exception = Assert.Throws<ScriptException>(() => simulation.Execute(command));

        Assert.Contains(problem, exception.Message, StringComparison.Ordinal);
        var untouched = StartWithLeader(out _, out _).RunFor(100);
        Assert.Equal(untouched.Describe(), simulation.RunFor(100).Describe());
        Assert.Equal(untouched.ToLink(), simulation.ToLink());
    }

    [Fact]
    public void Run_ends_at_the_limit_of_moments()
    {
        simulation.RunUntil(TimeSpan.MaxValue);

        Assert.Equal(Simulation.MaxMoments, simulation.Count);
        Assert.Equal(simulation.EndReason, Assert.Throws<ScriptException>(() => simulation.Execute("heal")).Message);
    }

    [Fact]
    public void Silent_run_ends_at_the_limit_of_time()
    {
        simulation.Run("crash S1 S2 S3 S4 S5").RunUntil(TimeSpan.MaxValue);

        Assert.Equal(Simulation.MaxDuration, simulation.Duration);
        Assert.Contains("4 minutes", simulation.EndReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Run_accepts_a_limited_number_of_commands()
    {
        for (var i = 0; i < Simulation.MaxCommands; i++) simulation.Execute("heal");

        Assert.Contains("500 actions", Assert.Throws<ScriptException>(() => simulation.Execute("heal")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Run_ends_when_a_safety_property_is_violated()
    {
        static Transition ForgetTerm(NodeState state, Input input) => Raft.Step(state, input) is var step && state.Role is Role.Leader
            ? step with { State = step.State with { CurrentTerm = default } }
            : step;

        var broken = new Simulation(lesson: null, seed: 1, ForgetTerm).RunFor(1_000);

        Assert.Contains("violated", broken.EndReason, StringComparison.Ordinal);
        Assert.Equal(broken[^1].Event.At, broken.Duration);
    }

    [Fact]
    public void Fingerprint_depends_only_on_the_seed()
    {
        string[] Compute() => [.. Enumerable.Range(1, 4).Select(seed => SelfCheck.GetFingerprint((ulong)seed))];

        var fingerprints = Compute();

        Assert.Equal(fingerprints, Compute());
        Assert.Distinct(fingerprints);
    }

    [Fact]
    public void Self_check_is_short_unless_it_is_asked_to_be_long()
    {
        Assert.InRange(Enumerable.Range(1, 4).Average(seed => SelfCheck.Run((ulong)seed, minSeconds: 0).Cluster.EffectCount), 500, 700);
        Assert.InRange(SelfCheck.Run(seed: 1, minSeconds: 15).Duration.TotalSeconds, 15, 20);
    }
}

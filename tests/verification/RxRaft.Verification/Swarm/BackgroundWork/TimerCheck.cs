using System.Collections.Generic;

namespace RxRaft.Verification;

/// <summary>Checks the step in which a timer's command enters a log: at which node, and when, by the true time.</summary>
/// <remarks>
/// It also holds back some inputs for timers. In virtual time they reach the node at once, but a real thread can be paused between finding
/// that a timer is due and saying so, while its node is deposed or elected again.
/// </remarks>
/// <param name="commands">Reads the commands.</param>
/// <param name="random">Chooses the inputs to hold back.</param>
/// <param name="getTrueTime">The clock that right wall clocks show.</param>
/// <param name="fail">Gets each violation.</param>
internal sealed class TimerCheck(
    ISerializer<JobCommand> commands, SeededRandom random, Func<DateTimeOffset> getTrueTime, Action<string> fail)
{
    public const string Property = "Timers";

    /// <summary>Clocks agree within 2 s, plus the time that a reading takes, plus their drift until the next reading.</summary>
    private static readonly TimeSpan WallClockTolerance = TimeSpan.FromSeconds(10);

    private readonly Dictionary<int, (DateTimeOffset Earliest, bool IsWallClock)> timers = [];
    private readonly Dictionary<NodeId, (RaftNode Node, Input.TimersDue Input)> heldBack = [];

    /// <summary>Whether inputs are held back, while the leadership moves to another node and back.</summary>
    public bool DeposesLeaders { get; set; }

    /// <summary>The number of timers that were appended.</summary>
    public int FiredCount { get; private set; }

    /// <summary>Takes a command before it is proposed.</summary>
    /// <param name="command">Any command.</param>
    /// <param name="maxClockRate">That of the fastest clock, which a leader may use to measure the duration.</param>
    public void OnProposing(JobCommand command, double maxClockRate)
    {
        if (command.Action is JobAction.StartTimer)
            timers[command.Id] = (getTrueTime() + new TimeSpan(command.Ticks) / maxClockRate, false);
        if (command.Action is JobAction.SetWallClockTimer)
            timers[command.Id] = (new DateTimeOffset(command.Ticks, TimeSpan.Zero) - WallClockTolerance, true);
    }

    public Func<NodeState, Input, Transition> Wrap(Func<NodeState, Input, Transition> step, Func<SimulatedCluster> getCluster) =>
        (state, input) =>
        {
            ReleaseInLaterTerm(getCluster(), state);
            if (input is not Input.TimersDue due) return step(state, input);
            if (!DeposesLeaders || due.Term != state.CurrentTerm || due.Commands.IsEmpty || !random.NextBool(0.15))
                return Check(state, due, step(state, due));

            var cluster = getCluster();
            heldBack[state.Self] = (cluster[state.Self], due);
            Transfer(cluster, TimeSpan.Zero, cluster.Nodes[random.NextInt(cluster.Nodes.Count)]);
            Transfer(cluster, TimeSpan.FromMilliseconds(300), state.Self);
            return step(state, new Input.Tick { At = input.At });
        };

    private void Transfer(SimulatedCluster cluster, TimeSpan delay, NodeId target) =>
        cluster.Schedule(delay, () =>
        {
            if (DeposesLeaders && cluster.Leader is { } leader) _ = cluster[leader].Operators.TryTransferLeadership(target);
        });

    /// <summary>Nodes with even ids get the input as followers of the next leader, the others when they lead again.</summary>
    private void ReleaseInLaterTerm(SimulatedCluster cluster, NodeState state)
    {
        if (!heldBack.TryGetValue(state.Self, out var held) || held.Input.Term == state.CurrentTerm) return;
        if (state.Self.Value % 2 == 0 ? state.LeaderId.IsNone : state.Role is not Role.Leader) return;

        heldBack.Remove(state.Self);
        cluster.Schedule(TimeSpan.Zero, () => held.Node.Runtime.Report(held.Input));
    }

    private Transition Check(NodeState before, Input.TimersDue due, Transition step)
    {
        var isForwarded = step.Effects.Exists(effect => effect is Effect.Send(_, RaftMessage.Forward));
        if (!isForwarded && step.State.Log.LastIndex == before.Log.LastIndex) return step;

        if (before.Role is not Role.Leader leader || before.CurrentTerm != due.Term)
            fail($"{before.Self} proposed a timer in {before.CurrentTerm} that it had found as the leader of {due.Term}");
        else if (due.LastApplied < leader.TermStartIndex)
            fail($"{before.Self} fired a timer in {due.Term} before it had applied an entry of that term");

        foreach (var proposal in due.Commands)
        {
            FiredCount++;
            var id = commands.Deserialize(((Payload.Command)proposal.Payload).Bytes).Id;
            var (earliest, isWallClock) = timers[id];

            // A single voter has no clock to compare its own with.
            if (getTrueTime() < earliest && !(isWallClock && before.IsQuorumAlone))
                fail($"{before.Self} fired the timer {id} early, by {earliest - getTrueTime()}");
        }

        return step;
    }
}

using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>The next timer of a state machine on one of its two clocks.</summary>
/// <param name="Distance">The time until it is due; negative if it is late.</param>
internal sealed record PendingTimer(RaftStateMachine StateMachine, TimeSpan Distance, bool IsOnWallClock);

/// <summary>Reads the timers of a leader's state machines from outside the node.</summary>
internal static class StateMachineTimers
{
    public static List<PendingTimer> Find(RaftNode leader) =>
        [.. leader.Machines.All.SelectMany(machine => machine.Accept(new Finder(leader.Machines)))];

    /// <inheritdoc cref="TimerRunner{TState}.Wake"/>
    public static void Wake(RaftNode leader)
    {
        foreach (var machine in leader.Machines.All) machine.Accept(new Waker(leader.Machines));
    }

    private sealed class Finder(NodeStateMachines machines) : IStateMachineVisitor<List<PendingTimer>>
    {
        public List<PendingTimer> Visit<TState>(RaftStateMachine<TState> stateMachine)
        {
            var node = machines.Get<TState>();
            var (state, now) = (node.State, node.Runtime.View.ApplicationTime);
            var elapsedTime = node.ElapsedTime + (now - state.LastCommandTime);
            var wallClock = new DateTimeOffset(state.Clock.GetWallClock(now) * TimeSpan.TicksPerMillisecond, TimeSpan.Zero);
            try
            {
                var next = stateMachine.GetNextTimer(node.LatestState.State);
                List<PendingTimer> timers = [];
                if (next?.AtElapsedTime is var (time, _)) timers.Add(new(stateMachine, time - elapsedTime, IsOnWallClock: false));
                if (next?.AtWallClock is var (date, _)) timers.Add(new(stateMachine, date - wallClock, IsOnWallClock: true));
                return timers;
            }
            catch (Exception)
            {
                return [new(stateMachine, TimeSpan.Zero, IsOnWallClock: false)];        // the node tries again, and raises an alarm
            }
        }
    }

    private sealed class Waker(NodeStateMachines machines) : IStateMachineVisitor<Unit>
    {
        public Unit Visit<TState>(RaftStateMachine<TState> stateMachine)
        {
            machines.Get<TState>().Replica.Timers?.Wake();
            return Unit.Default;
        }
    }
}

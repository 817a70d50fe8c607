using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>Lets the commands of one node take virtual time.</summary>
/// <param name="thread">Runs the node's state machines. It pauses after each command.</param>
/// <param name="clock">The node's other threads.</param>
internal sealed class ApplyCost(PausingScheduler thread, IScheduler clock)
{
    public TimeSpan TimePerCommand { get; set; }

    /// <summary>Returns how long the serialized command of a timer takes, in the log and in advance. Null if none takes any time.</summary>
    public Func<ReadOnlyMemory<byte>, TimeSpan>? GetTimerCost { get; set; }

    public RaftNodeOptions AddTo(RaftNodeOptions node) => node with
    {
        Simulation = node.Simulation with { Decorator = new Decorator(this, node.Simulation.Decorator), EndLookahead = EndLookahead },
    };

    /// <summary>Splits a batch. Virtual time cannot pass within one, and a long pause after it would look like a stall.</summary>
    public IObservable<Input> Perform(Effect.Apply batch, Func<Effect, IObservable<Input>> perform)
    {
        if (GetTimerCost is not null && SumTimerCosts(batch.Entries.Select(entry => entry.Payload)) is { Ticks: > 0 } cost)
            thread.Schedule(() => thread.Pause(cost));
        if (TimePerCommand == TimeSpan.Zero) return perform(batch);

        var results = batch.Entries.Select(entry => perform(batch with { Entries = Seq1(entry) })).ToList();
        return results.Merge(Scheduler.Immediate);
    }

    /// <summary>The state machines pause only if their own thread has done that work.</summary>
    private void EndLookahead(Seq<Proposal> commands, Action use)
    {
        var cost = GetTimerCost is null ? TimeSpan.Zero : SumTimerCosts(commands.Select(command => command.Payload));
        if (cost > TimeSpan.Zero && thread.IsRunning) thread.Pause(cost);
        if (cost > TimeSpan.Zero) clock.Schedule(cost, use);
        else use();
    }

    private TimeSpan SumTimerCosts(IEnumerable<Payload> payloads) => payloads.OfType<Payload.Command>()
        .Where(command => !command.Request.HasSession)
        .Aggregate(TimeSpan.Zero, (sum, command) => sum + GetTimerCost!(command.Bytes));

    private void OnCommand()
    {
        if (TimePerCommand > TimeSpan.Zero) thread.Pause(TimePerCommand);
    }

    private sealed class Decorator(ApplyCost cost, IStateMachineDecorator? inner) : IStateMachineDecorator
    {
        public RaftStateMachine<TState> Decorate<TState>(NodeId node, RaftStateMachine<TState> stateMachine) =>
            new SlowStateMachine<TState>(cost, inner?.Decorate(node, stateMachine) ?? stateMachine);
    }

    private sealed class SlowStateMachine<TState>(ApplyCost cost, RaftStateMachine<TState> inner) : StateMachineWrapper<TState>(inner)
    {
        internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
        {
            cost.OnCommand();
            return base.Apply(state, command, context);
        }
    }
}

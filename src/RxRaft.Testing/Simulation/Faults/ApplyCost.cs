using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>Lets the commands of one node take virtual time.</summary>
/// <param name="thread">Runs the node's state machines. It pauses after each command.</param>
internal sealed class ApplyCost(PausingScheduler thread)
{
    public TimeSpan TimePerCommand { get; set; }

    public RaftNodeOptions AddTo(RaftNodeOptions node) =>
        node with { Simulation = node.Simulation with { Decorator = new Decorator(this, node.Simulation.Decorator) } };

    /// <summary>Splits a batch. Virtual time cannot pass within one, and a long pause after it would look like a stall.</summary>
    public IObservable<Input> Perform(Effect.Apply batch, Func<Effect, IObservable<Input>> perform)
    {
        if (TimePerCommand == TimeSpan.Zero) return perform(batch);

        var results = batch.Entries.Select(entry => perform(batch with { Entries = Seq1(entry) })).ToList();
        return results.Merge(Scheduler.Immediate);
    }

    private void OnCommand()
    {
        if (TimePerCommand > TimeSpan.Zero) thread.Pause(TimePerCommand);
    }

    private sealed class Decorator(ApplyCost cost, IStateMachineDecorator? inner) : IStateMachineDecorator
    {
        public IStateMachine<TState, TCommand, TResult> Decorate<TState, TCommand, TResult>(
            NodeId node, IStateMachine<TState, TCommand, TResult> stateMachine) =>
            new SlowStateMachine<TState, TCommand, TResult>(cost, inner?.Decorate(node, stateMachine) ?? stateMachine);
    }

    private sealed class SlowStateMachine<TState, TCommand, TResult>(ApplyCost cost, IStateMachine<TState, TCommand, TResult> inner)
        : StateMachineWrapper<TState, TCommand, TResult>(inner)
    {
        public override (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context)
        {
            cost.OnCommand();
            return base.Apply(state, command, context);
        }
    }
}

using System.Collections.Generic;

namespace RxRaft;

/// <summary>The state machines of one node, and what they share. Each has its own typed view of that node.</summary>
internal sealed class NodeStateMachines(NodeRuntime runtime) : IPartVisitor<RaftNode>
{
    private readonly List<IEntryApplier> appliers = [];
    private readonly Dictionary<string, RaftNode> parts = [];

    public NodeRuntime Runtime => runtime;

    public StateMachineProgress Progress { get; } = new();

    public TimerAlarm TimerAlarm { get; } = new(runtime.Report);

    /// <summary>Starts the node with a main state machine and the parts in its options.</summary>
    public RaftNode<TState, TCommand, TResult> Start<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        var main = Add(PartLevel.Main, stateMachine);
        foreach (var part in runtime.Options.Parts) parts.Add(part.Name, part.Accept(this));

        var replica = new Replica([.. appliers]) { HasOnlyParts = stateMachine is NoStateMachine };
        var worker = new StateMachineWorker(
            replica, runtime.Options.Storage, runtime.Clients.Pending, runtime.Threads.StateMachine, runtime.Threads.Snapshots,
            runtime.Options.Settings, Progress);
        runtime.Start(worker, new(Progress, replica.FormatCommand, runtime.Threads.LeaderWork));
        return main;
    }

    public RaftNode? FindPart(string name) => parts.GetValueOrDefault(name);

    RaftNode IPartVisitor<RaftNode>.Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        var view = Add(part.Name, part.StateMachine);
        view.Queries.Offer(part.Queries);
        return view;
    }

    private RaftNode<TState, TCommand, TResult> Add<TState, TCommand, TResult>(
        string part, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        var view = new RaftNode<TState, TCommand, TResult>(this, part, stateMachine);
        appliers.Add(view.Applier);
        return view;
    }
}

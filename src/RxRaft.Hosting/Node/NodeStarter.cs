namespace RxRaft.Hosting;

/// <summary>Starts a node with the state machines of its host.</summary>
internal delegate RaftNode NodeStarter(RaftNodeOptions options);

/// <summary>Begins to answer the requests of operators at the host's node, which has just started.</summary>
internal delegate void OperatorServingStarter(RunningNode running);

/// <summary>Begins to serve remote clients at the host's node, which has just started. Their connections end with the node.</summary>
/// <param name="IsNeeded">Whether the application has called <c>ServeClients</c>.</param>
internal sealed record ClientServingStarter(bool IsNeeded, Action<RaftHost> Start);

/// <summary>One call of <c>ServeClients</c>.</summary>
/// <param name="Type">The state of the state machine that is served; null for all.</param>
internal sealed record ServedState(Type? Type);

/// <summary>The one instance of a state machine in a host, for its node or for one of its clients.</summary>
internal sealed record RegisteredStateMachine<TState>(RaftStateMachine<TState> Value);

/// <summary>One of the state machines of the host's node.</summary>
internal sealed record NodeStateMachine(RaftStateMachine Value);

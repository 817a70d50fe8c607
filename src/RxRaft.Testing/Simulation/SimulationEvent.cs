namespace RxRaft.Testing;

/// <summary>An event in a <see cref="SimulatedCluster"/>.</summary>
/// <param name="At">Simulated time since the cluster was created.</param>
public abstract record SimulationEvent(TimeSpan At)
{
    /// <summary>A node started, for the first time or again.</summary>
    public sealed record Started : SimulationEvent
    {
        internal Started(TimeSpan at, NodeId node, Transition transition) : base(at) => (Node, Transition) = (node, transition);

        /// <summary>The node.</summary>
        public NodeId Node { get; init; }

        /// <summary>Its first state and effects.</summary>
        [Experimental("RXRAFT001")]
        public Transition Transition { get; init; }

        internal void Deconstruct(out TimeSpan at, out NodeId node, out Transition transition) =>
            (at, node, transition) = (At, Node, Transition);
    }

    /// <summary>A node processed an input.</summary>
    [Experimental("RXRAFT001")]
    public sealed record Stepped(TimeSpan At, NodeId Node, NodeState StateBefore, Transition Transition) : SimulationEvent(At);

    /// <summary>A node crashed and lost everything that was not durable.</summary>
    public sealed record Crashed(TimeSpan At, NodeId Node) : SimulationEvent(At);

    /// <summary>A node stopped on request: it was disposed, or its host shut down.</summary>
    public sealed record Stopped(TimeSpan At, NodeId Node) : SimulationEvent(At);

    /// <summary>The application of a node or a client wrote to its log. Only in a cluster with services.</summary>
    /// <param name="Process">The name of the client, or the node as text, such as <c>S1</c>.</param>
    /// <param name="Level">The name of the <c>LogLevel</c>: Information, Warning, Error or Critical.</param>
    /// <param name="Category">The category of the logger, usually the full name of a class.</param>
    /// <param name="Exception">The logged exception; null if there is none.</param>
    public sealed record Logged(TimeSpan At, string Process, string Level, string Category, string Message, Exception? Exception)
        : SimulationEvent(At);

    /// <summary>The process of a node is paused for some time, and then continues.</summary>
    public sealed record Paused(TimeSpan At, NodeId Node, TimeSpan Duration) : SimulationEvent(At);

    /// <summary>A node stopped itself after a failure, such as a violated invariant.</summary>
    public sealed record Halted(TimeSpan At, NodeId Node, Exception Cause) : SimulationEvent(At);

    /// <summary>A node sent a message.</summary>
    [Experimental("RXRAFT001")]
    public sealed record Sent(TimeSpan At, NodeId From, NodeId To, RaftMessage Message) : SimulationEvent(At);

    /// <summary>A message arrived.</summary>
    [Experimental("RXRAFT001")]
    public sealed record Delivered(TimeSpan At, NodeId From, NodeId To, RaftMessage Message) : SimulationEvent(At);

    /// <summary>A message was lost.</summary>
    [Experimental("RXRAFT001")]
    public sealed record Lost(TimeSpan At, NodeId From, NodeId To, RaftMessage Message, LossCause Cause) : SimulationEvent(At);

    /// <summary>The process of a client started, paused or ended. Only in a cluster with services.</summary>
    /// <param name="Client">Its name.</param>
    /// <param name="Description">What happened, in English.</param>
    public sealed record ClientChanged(TimeSpan At, string Client, string Description) : SimulationEvent(At);

    /// <summary>Links were cut or restored.</summary>
    public sealed record LinksChanged(TimeSpan At, string Description) : SimulationEvent(At);
}

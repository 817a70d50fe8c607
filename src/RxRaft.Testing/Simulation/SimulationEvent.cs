namespace RxRaft.Testing;

/// <summary>An event in a <see cref="SimulatedCluster"/>.</summary>
public closed record SimulationEvent
{
    internal SimulationEvent(TimeSpan at) => At = at;

    /// <summary>Simulated time since the cluster was created.</summary>
    public TimeSpan At { get; init; }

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
    public sealed record Crashed : SimulationEvent
    {
        internal Crashed(TimeSpan at, NodeId node) : base(at) => Node = node;

        /// <summary>The node.</summary>
        public NodeId Node { get; init; }
    }

    /// <summary>A node stopped on request: it was disposed, or its host shut down.</summary>
    public sealed record Stopped : SimulationEvent
    {
        internal Stopped(TimeSpan at, NodeId node) : base(at) => Node = node;

        /// <summary>The node.</summary>
        public NodeId Node { get; init; }
    }

    /// <summary>The application of a node or a client wrote to its log. Only in a cluster with services.</summary>
    public sealed record Logged : SimulationEvent
    {
        internal Logged(TimeSpan at, string process, string level, string category, string message, Exception? exception) : base(at) =>
            (Process, Level, Category, Message, Exception) = (process, level, category, message, exception);

        /// <summary>The name of the client, or the node as text, such as <c>S1</c>.</summary>
        public string Process { get; init; }

        /// <summary>The name of the <c>LogLevel</c>: Information, Warning, Error or Critical.</summary>
        public string Level { get; init; }

        /// <summary>The category of the logger, usually the full name of a class.</summary>
        public string Category { get; init; }

        /// <summary>The formatted message.</summary>
        public string Message { get; init; }

        /// <summary>The logged exception; null if there is none.</summary>
        public Exception? Exception { get; init; }
    }

    /// <summary>The process of a node is paused for some time, and then continues.</summary>
    public sealed record Paused : SimulationEvent
    {
        internal Paused(TimeSpan at, NodeId node, TimeSpan duration) : base(at) => (Node, Duration) = (node, duration);

        /// <summary>The node.</summary>
        public NodeId Node { get; init; }

        /// <summary>The length of the pause.</summary>
        public TimeSpan Duration { get; init; }
    }

    /// <summary>A node stopped itself after a failure, such as a violated invariant.</summary>
    public sealed record Halted : SimulationEvent
    {
        internal Halted(TimeSpan at, NodeId node, Exception cause) : base(at) => (Node, Cause) = (node, cause);

        /// <summary>The node.</summary>
        public NodeId Node { get; init; }

        /// <summary>The failure.</summary>
        public Exception Cause { get; init; }
    }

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
    public sealed record ClientChanged : SimulationEvent
    {
        internal ClientChanged(TimeSpan at, string client, string description) : base(at) => (Client, Description) = (client, description);

        /// <summary>The name of the client.</summary>
        public string Client { get; init; }

        /// <summary>What happened, in English.</summary>
        public string Description { get; init; }
    }

    /// <summary>Links were blocked or restored.</summary>
    public sealed record LinksChanged : SimulationEvent
    {
        internal LinksChanged(TimeSpan at, string description) : base(at) => Description = description;

        /// <summary>What has changed, in English.</summary>
        public string Description { get; init; }
    }
}

namespace RxRaft;

/// <summary>The parts of a node that simulations and tests replace. The defaults are those of a real node.</summary>
internal sealed record SimulationHooks
{
    /// <summary>The step function. Tests replace it with a variant that lacks a rule, to show what the rule prevents.</summary>
    public Func<NodeState, Input, Transition> Step { get; init; } = Raft.Step;

    /// <summary>Wraps the function that performs effects. Simulations use it to crash a node between two effects.</summary>
    public Func<Func<Effect, IObservable<Input>>, Func<Effect, IObservable<Input>>> InterceptEffects { get; init; } =
        static perform => perform;

    /// <summary>Wraps the state machine, if a simulation checks it.</summary>
    public IStateMachineDecorator? Decorator { get; init; }

    /// <summary>Fails a simulation for wrong keys. They are then checked after each command, unless queries have a cost.</summary>
    public Action<string, Exception?>? ReportWrongKeys { get; init; }

    /// <summary>
    /// Called once for each live query, and returns the simulated duration of its batches. If it is set, queries run as in production:
    /// they pause, skip states, and check their keys in the sweep.
    /// </summary>
    public Func<TimeSpan>? DrawQueryCost { get; init; }

    /// <summary>Gets the commands that a leader has applied in advance, and their use. A simulation delays that by their cost.</summary>
    public Action<Seq<Proposal>, Action> EndLookahead { get; init; } = static (_, use) => use();

    /// <summary>The highest library level of the node. A higher one imitates a later version of RxRaft.</summary>
    public int MaxLibraryLevel { get; init; } = ClusterMetadata.MaxLibraryLevel;

    /// <summary>Gives the node another <see cref="NodeInfo.Build"/>, although all releases of a simulation share one program.</summary>
    public ulong Release { get; init; }

    /// <summary>The random number of this start, if a simulation draws it.</summary>
    public ulong? StartId { get; init; }

    /// <summary>Whether the node belongs to a simulated cluster.</summary>
    public bool IsSimulated => StartId is not null;

    /// <summary>False for a node that neither timestamps its commands nor compares clocks.</summary>
    public bool HasWallClock { get; init; } = true;

    /// <summary>Reads the wall clock, if a simulation sets it. By default it is that of the node's scheduler.</summary>
    public Func<DateTimeOffset>? WallClock { get; init; }

    /// <summary>Returns the <see cref="Input.ClockOffset"/> of the moment.</summary>
    public Func<TimeSpan> GetClockOffset { get; init; } = static () => TimeSpan.Zero;

    /// <summary>Creates the node's threads. By default <see cref="RaftNodeOptions.Scheduler"/> decides.</summary>
    public Func<RequestQueue, INodeThreads>? Threads { get; init; }
}

using System.Text;

namespace RxRaft.Verification.ModelChecking;

/// <summary>A behaviour of a cluster: a sequence of steps from the initial state, which can be replayed.</summary>
internal sealed class Trace
{
    private readonly CheckOptions options;

    /// <summary>Creates a trace.</summary>
    /// <param name="options">The options of the search, which define the cluster.</param>
    /// <param name="steps">The steps, from the initial state.</param>
    public Trace(CheckOptions options, Seq<TraceStep> steps) => (this.options, Steps) = (options, steps);

    /// <summary>The steps, from the initial state.</summary>
    public Seq<TraceStep> Steps { get; }

    /// <summary>Replays the steps with the same or another algorithm.</summary>
    /// <param name="step">The algorithm. By default <see cref="CheckOptions.Step"/> of the search.</param>
    /// <returns>
    /// The first violated property, with a description of the violation; none if all properties hold. The property is <c>Replay</c>
    /// if a step is not possible with this algorithm.
    /// </returns>
    public Option<(string Property, string Detail)> Replay(Func<NodeState, Input, Transition>? step = null)
    {
        var replay = new TraceReplay(step is null ? options : options with { Step = step });
        return ReplaySteps(replay) is { } violation ? (violation.Property, violation.Detail) : None;
    }

    /// <summary>Returns a text with one line for each step, each message, and each reason that a node reports.</summary>
    public string ToTranscript()
    {
        var text = new StringBuilder();
        var replay = new TraceReplay(options) { WriteLine = line => text.Append(line).Append('\n') };
        if (ReplaySteps(replay) is { } violation)
            text.Append(violation.Property).Append(" violated: ").Append(violation.Detail).Append('\n');
        return text.ToString();
    }

    /// <summary>Returns a Mermaid sequence diagram of the trace.</summary>
    public string ToMermaid()
    {
        var diagram = new SequenceDiagramBuilder(options.Nodes.AsEnumerable());
        if (ReplaySteps(new TraceReplay(options) { Diagram = diagram }) is { } violation)
            diagram.AddNote(options.Nodes[0], options.Nodes.Last, $"{violation.Property} violated", violation.Detail);
        return diagram.ToString();
    }

    private PropertyViolation? ReplaySteps(TraceReplay replay)
    {
        if (replay.InitialViolation is { } initial) return initial;

        foreach (var step in Steps)
            if (replay.ReplayStep(step) is { } violation) return violation;
        return options.LivenessCheckInterval > 0 ? replay.CheckLiveness() : null;
    }
}

namespace RxRaft.Testing;

/// <summary>The outcome of one simulation of a <see cref="Swarm"/>. It is the same in every process.</summary>
public sealed class SwarmResult
{
    private readonly Func<SwarmFailure, string> explain;
    private readonly Func<IReadOnlyList<string>, SwarmResult> repeatWithout;

    internal SwarmResult(Func<SwarmFailure, string> explain, Func<IReadOnlyList<string>, SwarmResult> repeatWithout) =>
        (this.explain, this.repeatWithout) = (explain, repeatWithout);

    /// <summary>
    /// The first failure of each broken rule, oldest first. Empty if the test passed. A safety failure ends the simulation.
    /// </summary>
    public IReadOnlyList<SwarmFailure> Failures { get; internal init; } = [];

    /// <summary>The <see cref="Fault.Name"/> of each fault that has begun, oldest first, with repetitions.</summary>
    /// <remarks>For a workload: each kind that the seed has chosen, once.</remarks>
    public IReadOnlyList<string> Faults { get; internal init; } = [];

    /// <summary>Which work has run, how often, and which faults have hit it, ordered by name.</summary>
    public IReadOnlyList<WorkSummary> Work { get; internal init; } = [];

    /// <summary>For each situation of <see cref="Swarm.Sometimes"/>, whether it has occurred in this simulation.</summary>
    public IReadOnlyDictionary<string, bool> Situations { get; internal init; } = new Dictionary<string, bool>();

    /// <summary>An item for each time that a node has raised an alarm, oldest first.</summary>
    public IReadOnlyList<AlarmKind> Alarms { get; internal init; } = [];

    /// <summary>The length of the simulation in virtual time.</summary>
    public TimeSpan Duration { get; internal init; }

    /// <summary>The number of effects of all nodes. Two different simulations almost certainly have different numbers.</summary>
    public long EffectCount { get; internal init; }

    /// <summary>
    /// Repeats the simulation with fewer and fewer faults, and returns the trace of the smallest one that breaks the rule.
    /// </summary>
    /// <param name="failure">One of the <see cref="Failures"/>.</param>
    /// <exception cref="ArgumentException">The failure is from another simulation.</exception>
    public string Explain(SwarmFailure failure) => Failures.Contains(failure)
        ? explain(failure)
        : throw new ArgumentException($"This simulation does not have that failure: pass one of its {nameof(Failures)}", nameof(failure));

    /// <summary>
    /// Repeats the simulation without some faults, to see what a known failure hides. The other faults keep their planned times.
    /// </summary>
    /// <param name="faults">The names of the faults to leave out.</param>
    public SwarmResult RepeatWithout(params IReadOnlyList<string> faults)
    {
        ArgumentNullException.ThrowIfNull(faults);
        return repeatWithout(faults);
    }

    /// <summary>Returns the text of its <see cref="SwarmReport"/>.</summary>
    public override string ToString() => $"{new SwarmReport(this)}";
}

/// <summary>A broken rule.</summary>
public sealed record SwarmFailure
{
    /// <summary>The kind of the rule.</summary>
    public required RuleKind Kind { get; init; }

    /// <summary>The name of the rule, which is the same for all seeds.</summary>
    public required string Rule { get; init; }

    /// <summary>The virtual time since the start of the simulation.</summary>
    public required TimeSpan At { get; init; }

    /// <summary>What was seen. It may be empty.</summary>
    public required string Detail { get; init; }

    /// <summary>Returns the time, the rule and the detail.</summary>
    public override string ToString() => $"{RunTrace.Format(At)}: \"{Rule}\" is broken. {Detail}".TrimEnd();
}

/// <summary>The kinds of rules that a <see cref="Swarm"/> checks.</summary>
public enum RuleKind
{
    /// <summary>Nothing wrong happens, whatever fails.</summary>
    Safety,

    /// <summary>The work gets done while a majority of the nodes and some clients are healthy.</summary>
    Liveness,

    /// <summary>Alarms and health checks report the true state, and their remedies work.</summary>
    Monitoring,

    /// <summary>A situation occurs in some seed: see <see cref="Swarm.Sometimes"/>.</summary>
    Coverage,
}

/// <summary>Reports a broken rule of a <see cref="Swarm"/>. The message has the seed, and the faults that matter.</summary>
public sealed class SwarmFailedException : RaftException
{
    internal SwarmFailedException(string trace, SwarmFailure failure) : base(trace) => Failure = failure;

    /// <summary>The first failure of the original simulation, which had all its faults.</summary>
    public SwarmFailure Failure { get; }
}

using System.IO;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>
/// Tests a state machine in random clusters: a seed determines the size of the cluster, its settings, the faults and the
/// clients.
/// </summary>
/// <param name="Definition">The state machine and the commands of its clients.</param>
/// <remarks>A simulation uses one thread and is independent of others, so several can run in parallel.</remarks>
internal sealed record WorkloadSwarm<TState>(Workload<TState> Definition)
{
    /// <summary>
    /// Creates the algorithm of each simulation. By default <see cref="Raft.Step"/>. Use a variant with a planted defect to see
    /// whether the test detects it.
    /// </summary>
    public Func<Func<NodeState, Input, Transition>> AlgorithmFactory { get; init; } = () => Raft.Step;

    /// <summary>
    /// The directory for the playground files of failed simulations. By default null: no files are written. A failed simulation is
    /// repeated, without <c>onCreated</c>, to record it. <see cref="SimulationResult.FailureFile"/> names the file.
    /// </summary>
    public string? FailureDirectory { get; init; }

    /// <summary>The faults from which a seed chooses.</summary>
    public IReadOnlyList<Fault> AllowedFaults { get; init; } = Faults.OfWorkloads;

    private Predicate<PlannedFault> IsKept { get; init; } = _ => true;

    /// <summary>Returns a swarm that injects only some faults of a plan. They keep their steps, and their random numbers.</summary>
    public WorkloadSwarm<TState> KeepOnly(IReadOnlyList<PlannedFault> faults) => this with { IsKept = faults.Contains };

    /// <summary>Executes the simulation of a seed. The result is the same in every process.</summary>
    /// <param name="seed">The seed; any number.</param>
    /// <param name="onCreated">Receives the cluster before it starts, for example to subscribe to its events.</param>
    public SimulationResult Run(ulong seed, Action<SimulatedCluster>? onCreated = null)
    {
        var result = Run(seed, CreatePlan(seed), onCreated);
        return FailureDirectory is { } directory && result.Failure is not null ? WriteFailureFile(result, directory) : result;
    }

    /// <summary>Executes the simulation of a seed with a changed plan.</summary>
    internal SimulationResult Run(ulong seed, SwarmPlan plan, Action<SimulatedCluster>? onCreated = null) =>
        Simulate(seed, plan, onCreated).Result;

    /// <summary>Finds the faults that the failure of a seed needs. The settings of its cluster and its clients stay the same.</summary>
    /// <returns>Null if the simulation passes.</returns>
    public ShrinkResult? Shrink(ulong seed)
    {
        var plan = CreatePlan(seed);
        var original = Simulate(seed, plan, onCreated: null);
        if (original.Result.Failure is not { } failure) return null;

        var rule = WorkloadRun.GetRule(failure);
        return new Shrinker(Reproduce).Shrink(seed, original.Outcome, rule);

        RunOutcome? Reproduce(IReadOnlyList<PlannedFault> kept)
        {
            var (result, outcome) = KeepOnly(kept).Simulate(seed, plan, onCreated: null);
            return outcome.Trace.Find(rule) is not null && result.Failure!.Kind == failure.Kind ? outcome : null;
        }
    }

    public SwarmPlan CreatePlan(ulong seed)
    {
        var plan = SwarmPlan.FromSeed(seed);
        return plan with
        {
            Kinds = plan.Kinds.Intersect(AllowedFaults),
            Options = Definition.ToleratesTinyCommandLimit
                ? plan.Options
                : plan.Options with { CustomizeProtocol = (_, settings) => settings },
        };
    }

    private (SimulationResult Result, RunOutcome Outcome) Simulate(ulong seed, SwarmPlan plan, Action<SimulatedCluster>? onCreated)
    {
        var stepped = plan with { Options = plan.Options with { Step = AlgorithmFactory() } };
        using var simulation = new WorkloadSimulation<TState>(Definition, seed, stepped, IsKept, onCreated);
        var failure = simulation.Run();
        var outcome = simulation.GetOutcome();
        return (new(seed, plan.ToString(), outcome.Duration, failure), outcome);
    }

    /// <summary>Repeats a failed simulation with a journal. If no file results, the failure says why: it must not get lost.</summary>
    private SimulationResult WriteFailureFile(SimulationResult result, string directory)
    {
        var journal = new ClusterJournal();
        var recorded = this with
        {
            AlgorithmFactory = () => journal.WrapAlgorithm(AlgorithmFactory()),
            FailureDirectory = null,
        };
        var repeated = recorded.Run(result.Seed, journal.Attach);
        if (repeated.Failure is null) return WithoutFile("the simulation passed when it was repeated");
        if (repeated.Failure.Kind != result.Failure!.Kind) return WithoutFile($"the repetition failed with {repeated.Failure.Kind}");

        try
        {
            var path = Path.Combine(Directory.CreateDirectory(directory).FullName, TextFormat.Invariant($"swarm-{result.Seed}.journal"));
            File.WriteAllBytes(path, journal.ToBytes(TextFormat.Invariant($"Swarm, seed {result.Seed}"), repeated.Failure));
            return result with { FailureFile = path };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return WithoutFile(exception.Message);
        }

        SimulationResult WithoutFile(string cause) => result with
        {
            Failure = result.Failure! with { Detail = $"{result.Failure.Detail}\nNo file was written: {cause}" },
        };
    }
}

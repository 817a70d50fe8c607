using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using static System.FormattableString;

namespace RxRaft.Verification;

/// <summary>Simulates whole clusters with random faults.</summary>
/// <param name="output">Receives progress, failures and the summary.</param>
/// <param name="isTerminal">Whether the current line can be overwritten.</param>
/// <param name="cancellationToken">Stops the start of new runs. The summary is still printed.</param>
internal sealed class SwarmCommand(TextWriter output, bool isTerminal, CancellationToken cancellationToken)
{
    private const string Description = """
        Simulates whole clusters in virtual time, each with random faults, and reports violated properties.
        The first 10 failed runs with random faults are written to artifacts/swarm, as files that the playground opens.
        Ctrl+C stops the swarm and prints the summary. Exit codes: 0 no failure, 1 a failure, 2 invalid arguments.
        """;

    private const int MaxFailureFiles = 10;                 // one defect can fail thousands of seeds

    private readonly ReasonCounts reasons = new();
    private volatile int failureCount;

    /// <summary>The directory for the files of the first failed runs; null for no files.</summary>
    public string? FailureDirectory { get; init; }

    /// <summary>Creates the algorithm of each run. Tests use variants with planted defects.</summary>
    public Func<Func<NodeState, Input, Transition>> AlgorithmFactory { get; init; } = () => Raft.Step;

    private WorkloadSwarm<StringMap> WorkloadSwarm =>
        new(Workloads.KeyValue)
        {
            AlgorithmFactory = AlgorithmFactory,
            FailureDirectory = failureCount < MaxFailureFiles ? FailureDirectory : null,
        };

    public static Cli.Command Create() =>
        new Cli.Command("swarm", Description).WithAction(SwarmArguments.Options, SwarmArguments.Read, RunUntilSignal);

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public int Run(SwarmOptions options) =>
        options.CrashPoints ? new CrashPointCommand(output, isTerminal, AlgorithmFactory, cancellationToken).Run(options)
        : options.Seed.Case is not ulong seed ? RunSeeds(options)
        : options.Shrink ? Shrink(options, seed)
        : RunSeed(options, seed);

    private static int RunUntilSignal(SwarmOptions options, Cli.InvocationConfiguration console)
    {
        using var cancellation = new CancellationTokenSource();
        using var interrupt = CancelOn(PosixSignal.SIGINT, cancellation);
        using var terminate = CancelOn(PosixSignal.SIGTERM, cancellation);
        var command = new SwarmCommand(console.Output, !Console.IsOutputRedirected, cancellation.Token)
        {
            FailureDirectory = Path.Combine("artifacts", "swarm"),
        };
        return command.Run(options);
    }

    /// <summary>The first signal stops the swarm with its summary, the second one ends the process immediately.</summary>
    private static PosixSignalRegistration CancelOn(PosixSignal signal, CancellationTokenSource cancellation) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = !cancellation.IsCancellationRequested;
            cancellation.Cancel();
        });

    private int RunSeed(SwarmOptions options, ulong seed)
    {
        var result = Simulate(options, seed);
        SimulationReport.WriteResult(output, result);
        return result.Failure is not null ? ExitCode.Failure : ExitCode.Success;
    }

    private int Shrink(SwarmOptions options, ulong seed)
    {
        var result = Simulate(seed, onCreated: null);
        SimulationReport.WriteResult(output, result);
        if (result.Failure is null) return ExitCode.Success;

        if (WorkloadSwarm.Shrink(seed) is not { } shrunk)
        {
            output.WriteLine("Cannot shrink this failure: it is in the second run of the seed, with timers and an outbox");
            return ExitCode.Failure;
        }

        if (options.ShowTranscript)
        {
            var smallest = WorkloadSwarm.KeepOnly(shrunk.Smallest.Plan) with { FailureDirectory = null };
            smallest.Run(seed, WriteTranscript);
        }

        output.WriteLine(shrunk.Explanation.ReplaceLineEndings(output.NewLine));
        return ExitCode.Failure;
    }

    private void WriteTranscript(SimulatedCluster cluster) => Transcript.Describe(cluster, messages: true).Subscribe(output.WriteLine);

    private SimulationResult Simulate(SwarmOptions options, ulong seed) => Simulate(seed, options.ShowTranscript ? WriteTranscript : null);

    /// <summary>Some seeds run a second time, with a state machine that has timers and an outbox.</summary>
    private SimulationResult Simulate(ulong seed, Action<SimulatedCluster>? onCreated)
    {
        var result = WorkloadSwarm.Run(seed, reasons.Attach + onCreated);
        return result.Failure is null && BackgroundWorkRun.IsPartOfSwarm(seed)
            ? result with
            {
                Failure = new BackgroundWorkRun(seed) { Step = AlgorithmFactory(), OnCreated = onCreated }.Run().Case as SimulationFailure,
            }
            : result;
    }

    private int RunSeeds(SwarmOptions options)
    {
        var seeds    = options.Seeds.GetPart(options.Part.Number, options.Part.Count);
        var progress = new ProgressLine(output, isTerminal, seeds.Count, "seeds", options.TimeLimit);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        output.WriteLine(Invariant($"Seeds {seeds}, {options.Workers} at a time"));
        var summary = new SimulationRunner { WorkerCount = options.Workers, TimeLimit = options.TimeLimit }.Run(
            seeds.Seeds.Select(Func<SimulationResult> (seed) => () => Simulate(options, seed)),
            (result, current) =>
            {
                if (result.Failure is not null)
                {
                    failureCount = current.Failures.Count;
                    progress.Clear();
                    SimulationReport.WriteFailure(output, result, "--transcript");
                    if (options.StopAtFirstFailure) cancellation.Cancel();
                }

                progress.Update(current);
            },
            cancellation.Token);
        progress.Clear();
        SimulationReport.WriteSummary(output, summary, reasons, seeds.Count, "seeds", cancellation.IsCancellationRequested);
        return summary.Failures.IsEmpty ? ExitCode.Success : ExitCode.Failure;
    }
}

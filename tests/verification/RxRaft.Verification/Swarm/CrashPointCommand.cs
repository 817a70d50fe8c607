using System.IO;
using System.Linq;
using System.Threading;
using static System.FormattableString;

namespace RxRaft.Verification;

/// <summary>Simulates small runs with one crash each, at every possible point.</summary>
/// <param name="output">Receives progress, failures and the summary.</param>
/// <param name="isTerminal">Whether the current line can be overwritten.</param>
/// <param name="algorithmFactory">Creates the algorithm of each run.</param>
/// <param name="cancellationToken">Stops the start of new runs. The summary is still printed.</param>
internal sealed class CrashPointCommand(
    TextWriter output, bool isTerminal, Func<Func<NodeState, Input, Transition>> algorithmFactory, CancellationToken cancellationToken)
{
    private readonly CrashPointTest<StringMap> crashPointTest =
        new(Workloads.KeyValue) { AlgorithmFactory = algorithmFactory };

    private readonly ReasonCounts reasons = new();

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public int Run(SwarmOptions options)
    {
        if (options.Seed.Case is ulong singleSeed && options.CrashPoint.Case is CrashPoint singlePoint)
            return RunPoint(options, singleSeed, singlePoint);

        var seeds = options.Seed.Case is ulong seed
            ? new SeedRange(seed, seed)
            : options.Seeds.GetPart(options.Part.Number, options.Part.Count);
        var (pointCount, summary) = (0UL, SimulationSummary.Empty);
        foreach (var each in seeds.Seeds)
        {
            if (cancellationToken.IsCancellationRequested || summary.Elapsed >= options.TimeLimit) break;

            var points = FindPoints(each);
            pointCount += (ulong)points.Count;
            summary = summary.Add(RunPoints(options, each, points, options.TimeLimit - summary.Elapsed));
        }

        SimulationReport.WriteSummary(output, summary, reasons, pointCount, "points", cancellationToken.IsCancellationRequested);
        return summary.Failures.IsEmpty ? ExitCode.Success : ExitCode.Failure;
    }

    private int RunPoint(SwarmOptions options, ulong seed, CrashPoint point)
    {
        var result = crashPointTest.Run(seed, point, cluster =>
        {
            if (options.ShowTranscript) Transcript.Describe(cluster, messages: true).Subscribe(output.WriteLine);
        });
        SimulationReport.WriteResult(output, result);
        return result.Failure is not null ? ExitCode.Failure : ExitCode.Success;
    }

    /// <summary>If the run fails even without a crash, only that failure is reported, not the same one for each point.</summary>
    private Seq<CrashPoint> FindPoints(ulong seed) =>
        crashPointTest.Run(seed, default).Failure is not null ? Seq1<CrashPoint>(default) : toSeq(crashPointTest.FindCrashPoints(seed));

    private SimulationSummary RunPoints(SwarmOptions options, ulong seed, Seq<CrashPoint> points, TimeSpan timeLimit)
    {
        var progress = new ProgressLine(output, isTerminal, (ulong)points.Count, "points", timeLimit);
        output.WriteLine(Invariant($"Seed {seed}: {points.Count} points, {options.Workers} at a time"));
        var summary = new SimulationRunner { WorkerCount = options.Workers, TimeLimit = timeLimit }.Run(
            points.AsEnumerable().Select(Func<SimulationResult> (point) => () => crashPointTest.Run(seed, point, reasons.Attach)),
            (result, current) =>
            {
                if (result.Failure is not null)
                {
                    var point = FormatArgument(result.InjectedCrash.IfNone(default(CrashPoint)));
                    progress.Clear();
                    SimulationReport.WriteFailure(output, result, $"--crash-points --point {point} --transcript");
                }

                progress.Update(current);
            },
            cancellationToken);
        progress.Clear();
        return summary;
    }

    /// <summary>Returns the value of <c>--point</c> for a crash point.</summary>
    private static string FormatArgument(CrashPoint point) => Invariant($"{point.EffectNumber}") + point.Moment switch
    {
        CrashMoment.WriteLost => ":lost",
        CrashMoment.WriteCompleted => ":made",
        _ => "",
    };
}

using System.IO;
using System.Linq;
using static System.FormattableString;

namespace RxRaft.Verification;

/// <summary>Prints results of simulated runs.</summary>
internal static class SimulationReport
{
    /// <summary>Prints a failure in a line that starts with <c>FAILED seed</c>, and the command that repeats the run.</summary>
    /// <param name="output">Receives the lines.</param>
    /// <param name="result">The result of a failed run.</param>
    /// <param name="arguments">The arguments that repeat the run, without the seed.</param>
    public static void WriteFailure(TextWriter output, SimulationResult result, string arguments)
    {
        var failure = result.Failure ?? throw new ArgumentException($"The run of seed {result.Seed} passed", nameof(result));
        output.WriteLine($"FAILED seed {result.Seed}, {failure.Property}: {failure.Detail.Split('\n')[0]}");
        output.WriteLine($"  {result.Description}");
        output.WriteLine($"  {CommandLine.Invocation} swarm --seed {result.Seed} {arguments}");
        WriteFailureFile(output, result);
    }

    /// <summary>Prints the result of a single run.</summary>
    public static void WriteResult(TextWriter output, SimulationResult result)
    {
        output.WriteLine($"Seed {result.Seed}: {result.Description}");
        output.WriteLine(result.Failure is { } failure
            ? $"FAILED, {failure.Property}: {failure.Detail}"
            : Invariant($"Passed, {result.VirtualTime.TotalSeconds:0.0} s of virtual time"));
        WriteFailureFile(output, result);
    }

    /// <summary>Prints the summary of many runs, with the branches of the algorithm that they took.</summary>
    /// <param name="output">Receives the lines.</param>
    /// <param name="summary">The summary of all completed runs.</param>
    /// <param name="counts">The branches that they took.</param>
    /// <param name="runCount">The planned number of runs.</param>
    /// <param name="unit">The name of the runs in the text, for example <c>seeds</c>.</param>
    /// <param name="wasStopped">Whether the runs were stopped early.</param>
    public static void WriteSummary(
        TextWriter output, SimulationSummary summary, ReasonCounts counts, ulong runCount, string unit, bool wasStopped)
    {
        var reasons = counts.Occurred;
        output.WriteLine(Invariant($"Branches taken: {reasons.Count} of {ReasonCounts.AllNames.Count}"));
        foreach (var (name, count) in reasons) output.WriteLine(Invariant($"  {count,12} {name}"));
        var neverTaken = counts.NeverOccurred;
        output.WriteLine($"Never taken: {(neverTaken.IsEmpty ? "none" : string.Join(", ", neverTaken))}");

        var seconds = Math.Max(0.001, summary.Elapsed.TotalSeconds);
        output.WriteLine(
            Invariant($"{summary.CompletedRuns} of {runCount} {unit} in {summary.Elapsed.TotalSeconds:0.0} s")
            + (wasStopped ? ", then stopped" : "")
            + Invariant($": {summary.CompletedRuns / seconds:0.0} per second, {summary.VirtualTime.TotalHours:0.00} h of virtual time, ")
            + Invariant($"{summary.Failures.Count} failed")
            + (summary.Failures.IsEmpty ? "" : $" (seeds {string.Join(' ', summary.Failures.Map(run => run.Seed).Distinct().Order())})"));
    }

    private static void WriteFailureFile(TextWriter output, SimulationResult result) =>
        result.FailureFile.IfSome(path => output.WriteLine($"  To see it, drop this file onto the playground: {path}"));
}

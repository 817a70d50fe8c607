namespace RxRaft.Verification;

/// <summary>Summarizes the results of many simulated runs.</summary>
/// <param name="CompletedRuns">The number of completed runs, passed or failed.</param>
/// <param name="VirtualTime">The virtual time of all runs together.</param>
/// <param name="Elapsed">The elapsed real time.</param>
/// <param name="Failures">The results of the failed runs, in the order of their completion.</param>
internal sealed record SimulationSummary(ulong CompletedRuns, TimeSpan VirtualTime, TimeSpan Elapsed, Seq<SimulationResult> Failures)
{
    /// <summary>The summary of no runs.</summary>
    public static readonly SimulationSummary Empty = new(0, TimeSpan.Zero, TimeSpan.Zero, []);

    /// <summary>Returns the sum of both summaries.</summary>
    public SimulationSummary Add(SimulationSummary other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return new(
            CompletedRuns + other.CompletedRuns, VirtualTime + other.VirtualTime, Elapsed + other.Elapsed, Failures + other.Failures);
    }

    /// <summary>Returns this summary with one more run. The elapsed time does not change.</summary>
    public SimulationSummary Add(SimulationResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        return this with
        {
            CompletedRuns = CompletedRuns + 1,
            VirtualTime   = VirtualTime + result.VirtualTime,
            Failures      = result.Failure is not null ? Failures.Add(result) : Failures,
        };
    }
}

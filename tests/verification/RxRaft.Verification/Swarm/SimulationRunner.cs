using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification;

/// <summary>Executes many independent simulated runs in parallel.</summary>
internal sealed class SimulationRunner
{
    /// <summary>The number of runs at the same time. By default the number of processors.</summary>
    public int WorkerCount { get; init; } = Environment.ProcessorCount;

    /// <summary>The real time after which no new run starts. By default there is no limit.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.MaxValue;

    /// <summary>The clock for <see cref="TimeLimit"/> and for the elapsed time. By default the system clock.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Executes all runs and waits for their end. They start in the given order.</summary>
    /// <param name="runs">The runs. Each is called once, on any thread. The sequence is enumerated by one thread at a time.</param>
    /// <param name="onCompleted">
    /// Called after each run with its result and the summary so far, by one thread at a time.
    /// </param>
    /// <param name="cancellationToken">Stops the start of new runs. Current runs continue to their end.</param>
    public SimulationSummary Run(
        IEnumerable<Func<SimulationResult>> runs, Action<SimulationResult, SimulationSummary> onCompleted,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(runs);
        var (gate, start, summary) = (new Lock(), Clock.GetTimestamp(), SimulationSummary.Empty);
        var wanted = runs.TakeWhile(_ => !cancellationToken.IsCancellationRequested && Clock.GetElapsedTime(start) < TimeLimit);
        SeedThreads.ForEach(wanted, WorkerCount, run => AddResult(run()));
        return summary with { Elapsed = Clock.GetElapsedTime(start) };

        void AddResult(SimulationResult result)
        {
            lock (gate)
            {
                summary = summary.Add(result) with { Elapsed = Clock.GetElapsedTime(start) };
                onCompleted(result, summary);
            }
        }
    }
}

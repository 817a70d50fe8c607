using System.Collections.Generic;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Parallel breadth-first search of the state space, level by level.</summary>
/// <remarks>The first violation found therefore has a counterexample of minimal length.</remarks>
internal sealed class BreadthFirstSearch
{
    private const int ChunkSize = 256;
    private readonly CheckOptions options;
    private readonly NodeRunner nodeRunner;
    private readonly StateEncoding encoding;
    private readonly FingerprintSet fingerprints = new();
    private readonly List<SearchLevel> levels = [];
    private readonly Stopwatch stopwatch = Stopwatch.StartNew();
    private readonly SearchWorker[] workers;
    private TimeSpan lastReport;
    private int nextIndex;
    private volatile bool isViolationFound;

    public BreadthFirstSearch(CheckOptions options)
    {
        this.options = options;
        nodeRunner = new NodeRunner(options);
        encoding = new StateEncoding(nodeRunner.Symmetry.Nodes.Length, options.Bounds.InFlight);
        workers = new SearchWorker[options.Workers];
        for (var i = 0; i < workers.Length; i++) workers[i] = new SearchWorker(nodeRunner, options, encoding, fingerprints);
    }

    /// <summary>Searches until all states are explored, a violation is found, or a bound of the search is reached.</summary>
    public CheckResult Run(CancellationToken cancellationToken)
    {
        var (row, fingerprint, violation) = new EnabledActions(nodeRunner, options, encoding).CreateInitialState();
        if (violation is not null)
            return CreateResult(isExhaustive: false, new Counterexample(violation.Property, violation.Detail, ReconstructTrace([])));

        var first = new LevelPartition(encoding.RowLength);
        first.Add(row, 0, 0);
        fingerprints.Add(fingerprint);
        levels.Add(new SearchLevel([first]));
        while (levels[^1].Count > 0 && !cancellationToken.IsCancellationRequested)
        {
            if (levels.Count > options.Bounds.Depth || DistinctStates > options.Bounds.States)
                return CreateResult(isExhaustive: false, None);

            ExpandLevel(levels[^1], cancellationToken);
            if (isViolationFound) return CreateResult(isExhaustive: false, CreateCounterexample());
        }

        ReportProgress(remaining: 0);
        return CreateResult(isExhaustive: !cancellationToken.IsCancellationRequested, None);
    }

    private long DistinctStates => 1 + SumOverWorkers(worker => worker.DistinctStates);

    private void ExpandLevel(SearchLevel level, CancellationToken cancellationToken)
    {
        nextIndex = 0;
        foreach (var worker in workers) worker.StartLevel();
        var tasks = System.Array.ConvertAll(workers, worker => Task.Factory.StartNew(
            () => ExpandStates(worker, level, cancellationToken), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default));
        while (!Task.WaitAll(tasks, GetTimeUntilReport())) ReportProgress(Math.Max(0, level.Count - Volatile.Read(ref nextIndex)));
        level.ReleaseStates();
        levels.Add(new SearchLevel(System.Array.ConvertAll(workers, worker => worker.NextLevel)));
    }

    private TimeSpan GetTimeUntilReport() => lastReport + options.ProgressInterval is var due && due > stopwatch.Elapsed
        ? due - stopwatch.Elapsed
        : TimeSpan.Zero;

    /// <summary>Runs on each worker thread: takes chunks of the level until none is left.</summary>
    private void ExpandStates(SearchWorker worker, SearchLevel level, CancellationToken cancellationToken)
    {
        while (!isViolationFound && !cancellationToken.IsCancellationRequested)
        {
            var begin = Interlocked.Add(ref nextIndex, ChunkSize) - ChunkSize;
            if (begin >= level.Count) return;
            for (var index = begin; index < Math.Min(level.Count, begin + ChunkSize) && !isViolationFound; index++)
                if (worker.ExpandState(level[index], index)) isViolationFound = true;
        }
    }

    private Counterexample CreateCounterexample()
    {
        foreach (var worker in workers)
            if (worker.Violation is var (parent, ordinal, violation))
                return new Counterexample(violation.Property, violation.Detail, ReconstructTrace(GetPath(parent, ordinal)));
        throw new InvalidOperationException("No worker has found a violation");
    }

    /// <summary>Returns the path from the initial state: for each state, the ordinal of the successor that follows it.</summary>
    private int[] GetPath(int parent, int ordinal)
    {
        var ordinals = new Stack<int>([ordinal]);
        for (var level = levels.Count - 2; level > 0; level--)
        {
            (parent, ordinal) = levels[level].GetPredecessor(parent);
            ordinals.Push(ordinal);
        }

        return [.. ordinals];
    }

    private Trace ReconstructTrace(int[] path) =>
        new(options, TraceReconstruction.ReconstructSteps(nodeRunner, options, encoding, path));

    private CheckResult CreateResult(bool isExhaustive, Option<Counterexample> counterexample) => new(
        DistinctStates, SumOverWorkers(worker => worker.Transitions), Math.Max(0, levels.Count - (isExhaustive ? 2 : 1)), isExhaustive,
        counterexample, stopwatch.Elapsed)
    {
        ComponentCounts = nodeRunner.Counts,
        LivenessCheckedStates = SumOverWorkers(worker => worker.LivenessCheckedStates),
        SymmetryCount = nodeRunner.Symmetry.PermutationCount,
    };

    private void ReportProgress(int remaining)
    {
        lastReport = stopwatch.Elapsed;
        options.OnProgress?.Invoke(new CheckProgress(
            DistinctStates, SumOverWorkers(worker => worker.Transitions), levels.Count - 1, levels[^1].Count, remaining,
            stopwatch.Elapsed));
    }

    private long SumOverWorkers(Func<SearchWorker, long> selector)
    {
        var sum = 0L;
        foreach (var worker in workers) sum += selector(worker);
        return sum;
    }
}

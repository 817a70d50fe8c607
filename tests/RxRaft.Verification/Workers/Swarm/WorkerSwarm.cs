using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification.Workers;

/// <summary>Runs a <see cref="WorkerRun"/> for each seed, and sums up what their judges have seen.</summary>
internal sealed class WorkerSwarm(TextWriter output, bool stopsAtFailure, bool traces)
{
    private readonly Lock gate = new();
    private readonly List<string> brokenRules = [];
    private ulong taken;
    private long finished, ownerships, fencedWrites, changes;

    /// <returns>Whether all seeds have passed.</returns>
    public bool Run(SeedRange seeds, int threadCount)
    {
        var watch = Stopwatch.StartNew();

        // Not on the thread pool, which the simulated hosts need.
        var threads = Enumerable.Range(0, threadCount).Select(_ => new Thread(() => RunSeeds(seeds))).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());

        output.WriteLine($"{ownerships} ownerships of partitions and locks, {fencedWrites} writes of paused owners fenced off, "
            + $"{changes} changes of settings, {(int)watch.Elapsed.TotalSeconds} s");
        output.WriteLine($"{brokenRules.Count(rule => rule == Judge.NoOverlap)} overlaps, "
            + $"{brokenRules.Count(rule => rule == Judge.CurrentSettings)} stale settings, {finished} seeds, {brokenRules.Count} failed");
        return brokenRules is [];
    }

    private void RunSeeds(SeedRange seeds)
    {
        while (!(stopsAtFailure && brokenRules.Count > 0) && Interlocked.Increment(ref taken) is var number && number <= seeds.Count)
        {
            var seed = seeds.First + number - 1;
            using var run = new WorkerRun(seed, traces ? output : TextWriter.Null);
            run.Play();
            lock (gate) Add(seed, run.Judge);
        }
    }

    private void Add(ulong seed, Judge judge)
    {
        finished++;
        ownerships += judge.Ownerships;
        fencedWrites += judge.FencedWrites;
        changes += judge.LatestSetting;
        if (judge.Failure is not var (rule, detail)) return;

        brokenRules.Add(rule);
        output.WriteLine($"""
            FAILED seed {seed}, {rule}: {detail}
              repeat: dotnet run -c Release --project tests/RxRaft.Verification -- workers --seeds {seed} --trace
            """);
    }
}

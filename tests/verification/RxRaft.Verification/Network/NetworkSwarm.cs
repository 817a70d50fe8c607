using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification.Network;

/// <summary>Runs nodes and clients under random faults, once for each seed.</summary>
internal sealed class NetworkSwarm(SeedRange seeds, TextWriter output)
{
    private ulong taken, finished, failed, hash;

    public bool StopsAtFailure { get; init; }

    public TextWriter? Trace { get; init; }

    public ulong Finished => finished;

    public ulong Failed => failed;

    /// <summary>A sum, so that the order of the seeds does not matter.</summary>
    public ulong Hash => hash;

    /// <summary>Uses threads of its own. With a synchronization context, .NET would move continuations to the pool.</summary>
    public void Run(int threadCount)
    {
        var running = new ulong[threadCount];
        var threads = Enumerable.Range(0, threadCount).Select(i => new Thread(() => RunSeeds(ref running[i])) { IsBackground = true });
        var started = threads.ToList();
        started.ForEach(thread => thread.Start());
        for (var i = 0; i < threadCount; i++) Join(started[i], ref running[i]);
    }

    /// <summary>The counter has far more cases than the lock, so it gets more seeds.</summary>
    private static Action<World> GetScenario(ulong seed) => seed % 5 == 0 ? Locks.Competition : WholeClusters.RandomFaults;

    private World CreateWorld(ulong seed) => new(GetScenario(seed).Method.Name, seed, Trace) { BatchLimits = BatchPlanner.SwarmLimits };

    private void Join(Thread thread, ref ulong running)
    {
        for (var seed = running; !thread.Join(World.HangTime); seed = running)
        {
            if (seed != running) continue;

            Interlocked.Increment(ref finished);
            Report(seed, $"Nothing hangs: no end within {World.HangTime}", CreateWorld(seed).Plan);
            return;
        }
    }

    private void RunSeeds(ref ulong running)
    {
        while (!(StopsAtFailure && failed > 0) && Interlocked.Increment(ref taken) is var number && number <= seeds.Count)
            RunSeed(running = seeds.First + number - 1);
    }

    private void RunSeed(ulong seed)
    {
        var world = CreateWorld(seed);
        world.Play(GetScenario(seed));
        Interlocked.Add(ref hash, Randomness.Combine(seed, world.Tap.Hash, (ulong)world.Scheduler.Clock));
        Interlocked.Increment(ref finished);
        if (world.Failure is { } failure) Report(seed, failure, world.Plan);
    }

    private void Report(ulong seed, string failure, Plan plan)
    {
        var scenario = GetScenario(seed);
        Interlocked.Increment(ref failed);
        output.WriteLine($"""
            FAILED seed {seed}, {failure}
              plan: {scenario.Method.DeclaringType!.Name}.{scenario.Method.Name}, {plan}
              repeat: {CommandLine.Invocation} network --seeds {seed} --trace
            """);
    }
}

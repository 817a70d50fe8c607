using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification.Network;

/// <summary>Runs a scenario for each seed. They take turns, so that a few hundred seeds run each of them several times.</summary>
internal sealed class NetworkSwarm(SeedRange seeds, TextWriter output)
{
    private static readonly Action<World>[] Scenarios =
    [
        .. HealthyLinks.All, .. BrokenLinks.All, .. SendQueues.All, .. Redialing.All, .. NameLookups.All, .. Certificates.All,
        .. ClientArguments.All, .. ClientReplies.All, .. ServedLimits.All, .. ServedFeeds.All,
        .. Addresses.All, .. Bounds.All, .. Races.All, .. Replacements.All, .. QueuedMessages.All,
        .. Strangers.All, .. Crowds.All, .. ChangingPeers.All, .. Settings.All, .. Reports.All, .. ClientRouting.All, .. ClientCalls.All,
        .. ClientFeeds.All, .. ServedRequests.All, .. ServedCredits.All, .. ServedSubscriptions.All, .. SlowClients.All,
        .. WholeClusters.All, .. Locks.All,
    ];

    /// <summary>In real time. A seed needs less than a second, unless one of its actions never returns.</summary>
    private static readonly TimeSpan HangTime = TimeSpan.FromMinutes(2);

    private ulong taken, finished, failed, hash;

    public static int ScenarioCount => Scenarios.Length;

    public bool StopsAtFailure { get; init; }

    public TextWriter? Trace { get; init; }

    public ulong Finished => finished;

    public ulong Failed => failed;

    /// <summary>A sum, so that the order of the seeds does not matter.</summary>
    public ulong Hash => hash;

    /// <summary>Uses threads of its own. With a synchronization context, .NET would move continuations to the pool.</summary>
    public void Run(int threadCount)
    {
        using var pool = new PoolWatch();
        var running = new ulong[threadCount];
        var threads = Enumerable.Range(0, threadCount).Select(i => new Thread(() => RunSeeds(ref running[i])) { IsBackground = true });
        var started = threads.ToList();
        started.ForEach(thread => thread.Start());
        for (var i = 0; i < threadCount; i++) Join(started[i], ref running[i]);
    }

    private static Action<World> GetScenario(ulong seed) => Scenarios[seed % (ulong)Scenarios.Length];

    private void Join(Thread thread, ref ulong running)
    {
        for (var seed = running; !thread.Join(HangTime); seed = running)
        {
            if (seed != running) continue;

            Interlocked.Increment(ref finished);
            Report(seed, $"Nothing hangs: no end within {HangTime}", new World(seed, trace: null).Plan);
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
        var world = new World(seed, Trace);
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
              repeat: dotnet run -c Release --project tests/RxRaft.Verification -- network --seeds {seed} --trace
            """);
    }
}

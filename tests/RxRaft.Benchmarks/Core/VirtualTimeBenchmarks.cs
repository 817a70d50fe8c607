using System.Reactive.Concurrency;
using RxRaft.Samples;

namespace RxRaft.Benchmarks;

/// <summary>
/// One round of the third test of the MIT lab: a simulated cluster of seven complete nodes for 560 ms of virtual time, with all safety
/// checks.
/// </summary>
[MemoryDiagnoser]
public class VirtualTimeBenchmarks
{
    private const int Rounds = 10;
    private ulong lastSeed;

    [Benchmark(OperationsPerInvoke = Rounds)]
    public bool SimulateRound() =>
        MitRaftLab.RunMultipleElections(Rounds, seed: ++lastSeed, NetworkFaults.None, new HistoricalScheduler()).Passed;
}

using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Samples;

public sealed class MitRaftLabTests
{
    public static TheoryData<string> Networks => new("reliable", "unreliable");

    [Theory]
    [MemberData(nameof(Networks))]
    public void Initial_election(string network) => AssertEachSeedPasses(network, MitRaftLab.RunInitialElection);

    [Theory]
    [MemberData(nameof(Networks))]
    public void Election_after_network_failure(string network) => AssertEachSeedPasses(network, MitRaftLab.RunElectionAfterNetworkFailure);

    [Theory]
    [MemberData(nameof(Networks))]
    [Trait(Category.Name, Category.Slow)]
    public void Thousand_rounds_of_multiple_elections(string network) =>
        AssertPassed(MitRaftLab.RunMultipleElections(1_000, seed: 1, GetNetworkFaults(network), new TestScheduler()));

    [Fact]
    public void Initial_election_needs_no_more_traffic_than_the_published_run() =>
        AssertTraffic(MitRaftLab.RunInitialElection, seconds: 3.1, rpcs: 60, bytes: 16_464);

    [Fact]
    public void Election_after_failure_needs_no_more_traffic_than_the_published_run() =>
        AssertTraffic(MitRaftLab.RunElectionAfterNetworkFailure, seconds: 4.6, rpcs: 132, bytes: 26_326);

    [Fact]
    public void Multiple_elections_need_no_more_traffic_than_the_published_run() => AssertTraffic(
        (seed, faults, scheduler) => MitRaftLab.RunMultipleElections(10, seed, faults, scheduler), seconds: 5.6, rpcs: 504, bytes: 99_661);

    private static NetworkFaults GetNetworkFaults(string network) => network == "reliable" ? NetworkFaults.None : NetworkFaults.Unreliable;

    private static void AssertEachSeedPasses(string network, Func<ulong, NetworkFaults, TestScheduler, LabResult> runTest)
    {
        for (var seed = 1UL; seed <= 200; seed++) AssertPassed(runTest(seed, GetNetworkFaults(network), new TestScheduler()));
    }

    private static void AssertPassed(LabResult result) => Assert.True(result.Passed, result.Failure.IfNone(""));

    /// <summary>Compares the run of seed 1, and the median of 100 seeds, with the single published run.</summary>
    private static void AssertTraffic(
        Func<ulong, NetworkFaults, TestScheduler, LabResult> runTest, double seconds, long rpcs, long bytes)
    {
        var results = toSeq(Range(1, 100)).Map(seed => runTest((ulong)seed, NetworkFaults.None, new TestScheduler())).Strict();

        Assert.All(results, AssertPassed);
        Assert.All(results, result => Assert.InRange(result.VirtualTime.TotalSeconds, seconds, seconds + 0.5));
        Assert.Equal(seconds, results[0].VirtualTime.TotalSeconds);
        Assert.InRange(results[0].Traffic.RpcCount, 1, rpcs);
        Assert.InRange(results[0].Traffic.ByteCount, 1, bytes);
        Assert.InRange(GetMedian(results.Map(result => result.Traffic.RpcCount)), 1, rpcs);
        Assert.InRange(GetMedian(results.Map(result => result.Traffic.ByteCount)), 1, bytes);
    }

    private static long GetMedian(Seq<long> values) => values.Order().ElementAt(values.Count / 2);
}

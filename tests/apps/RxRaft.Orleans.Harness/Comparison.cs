using System.Net.Sockets;

namespace RxRaft.Orleans.Harness;

/// <summary>Measures how long grains are unavailable after kill -9 of a silo, on RxRaft and on Redis in turn.</summary>
/// <remarks>Each holds membership and states, for equal silos. Redis is one server that is never killed and has no disk.</remarks>
internal static class Comparison
{
    private const int Counters = 30;

    public static async Task RunAsync(int kills, TimeSpan probeTimeout)
    {
        var address = FreePorts.GetEndPoint();
        using var server = new TestProcess(
            Programs.Create("redis-server", "--bind", "127.0.0.1", "--port", $"{address.Port}", "--save", "", "--logfile", "/dev/null"),
            package: "redis-server");
        await Wait.UntilAsync(async () =>
        {
            using var probe = new TcpClient();
            await probe.ConnectAsync(address).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return probe.Connected;
        });
        var setting = $"ProbeTimeout={probeTimeout}";
        await using SiloCluster raft = new(redis: null, setting), redis = new($"{address}", setting);
        await CompareAsync(raft, redis, kills);
    }

    private static async Task CompareAsync(SiloCluster raft, SiloCluster redis, int kills)
    {
        foreach (var cluster in new[] { raft, redis })
        {
            cluster.Start(1, 2, 3);
            await cluster.WaitForMembersAsync();
            await cluster.StartClientAsync();
        }

        Console.WriteLine("Longest time without an answer, in seconds: grains of the killed silo / grains of the other silos");
        var results = new List<(string Case, double Killed, double Others)>();
        for (var kill = 0; kill < kills; kill++)
        {
            var leader = await raft.GetLeaderAsync();
            var (role, victim) = kill % 2 == 0 ? ("leader", leader) : ("follower", leader % 3 + 1);
            foreach (var (name, cluster) in new[] { ($"RxRaft, {role} killed", raft), ("Redis", redis) })
            {
                var (killed, others) = await MeasureAsync(cluster, victim);
                results.Add((name, killed, others));
                Console.WriteLine($"{name,-24} {killed,5:F1} / {others:F1}");
            }
        }

        Console.WriteLine("Median (minimum to maximum)");
        foreach (var same in results.GroupBy(result => result.Case))
            Console.WriteLine($"{same.Key,-24} {Summarize(same.Select(one => one.Killed))} / {Summarize(same.Select(one => one.Others))}");
    }

    private static async Task<(double Killed, double Others)> MeasureAsync(SiloCluster cluster, int victim)
    {
        var load = new CounterLoad(cluster.Grains, Counters, isSequential: false);
        TimeSpan killTime;
        await using (load)
        {
            // Orleans adapts its probes to the answers of a silo that has just joined.
            await Wait.UntilAsync(() => Task.FromResult(load.Increments.All(calls => calls.Count >= 25)));
            killTime = load.Now;
            cluster.Remove(victim).Kill();
            await cluster.WaitForMembersAsync();
            await load.WaitForAllAsync();
        }

        cluster.Start(victim);
        await cluster.WaitForMembersAsync();
        var gaps = load.Increments.ToLookup(
            calls => calls.Last(call => call.End < killTime).Silo == SiloCluster.GetName(victim),
            calls => Enumerable.Zip(calls, calls.Skip(1))
                .Where(pair => pair.Second.End > killTime).Max(pair => pair.Second.End - pair.First.End).TotalSeconds);
        return (gaps[true].DefaultIfEmpty(double.NaN).Max(), gaps[false].DefaultIfEmpty(double.NaN).Max());
    }

    private static string Summarize(IEnumerable<double> values)
    {
        var sorted = values.Where(double.IsFinite).Order().ToList();
        return sorted.Count == 0 ? "none"
            : $"{(sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2:F1} ({sorted[0]:F1} to {sorted[^1]:F1})";
    }
}

using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>
/// Requests per second of the key-value sample, measured by redis-benchmark, and of etcd, measured by its own client. Each has three
/// processes on one disk, and callers that each wait for their reply from the leader.
/// </summary>
/// <remarks>
/// etcd's client writes 64 bytes to random 16-byte keys. By default redis-benchmark writes 3 bytes to a single key, so that there are
/// tests with both. The stores are measured in turns, so that disturbances affect both. Prints the medians of all samples, and their
/// ratio.
/// </remarks>
internal static class StoreThroughput
{
    private static readonly string[] SameSizeAsEtcd = ["-d", "64", "-r", "100000"];

    private static readonly Test[] Tests =
    [
        new("set", "set", [], "put"), new("get", "get", [], "get"),
        new("set 64 B", "set", SameSizeAsEtcd, "put"), new("get 64 B", "get", SameSizeAsEtcd, "get"),
    ];

    /// <param name="Name">Name in the output.</param>
    /// <param name="StoreTest">Name of the test of redis-benchmark.</param>
    /// <param name="StoreOptions">Additional options of redis-benchmark.</param>
    /// <param name="EtcdTest">Name of the test of the etcd driver.</param>
    private sealed record Test(string Name, string StoreTest, string[] StoreOptions, string EtcdTest);

    private static readonly Cli.Option<bool> QuickOption = CreateFlag("--quick", "Three samples of 2 s.");
    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Duration of a sample (4).");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of samples (5).");
    private static readonly Cli.Option<int?> CallersOption = CreateNumber<int>("--callers", "Number of callers (64).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Without etcd.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("redis", "Throughput of the key-value sample, compared with etcd.")
        {
            QuickOption, SecsOption, RepsOption, CallersOption, OursOption,
        }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var isQuick     = input.GetValue(QuickOption);
        var duration    = TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? (isQuick ? 2 : 4));
        var sampleCount = input.GetValue(RepsOption) ?? (isQuick ? 3 : 5);
        var callers     = input.GetValue(CallersOption) ?? 64;
        using var store = new StoreCluster();
        store.StartNodes();
        using var etcd  = input.GetValue(OursOption) ? null : await EtcdCluster.StartAsync();

        Console.WriteLine(
            $"{callers} callers, three durable processes each, medians of {sampleCount} samples of about {duration.TotalSeconds} s");
        Console.WriteLine($"{"",-8} {"requests per second",38} {"latency p50 / p99 in ms",30}");
        Console.WriteLine($"{"test",-8} {"RxRaft",9} {"etcd",9} {"ratio (min-max)",18} {"RxRaft",15} {"etcd",14}");
        var samples = Tests.ToDictionary(test => test.Name, _ => (Store: new List<Throughput>(), Etcd: new List<Throughput>()));
        for (var i = -3; i < sampleCount; i++)              // the first three rounds only warm up
            foreach (var test in Tests)
            {
                var storeSample = await MeasureAsync(store, test, callers, duration);
                var etcdSample  = etcd is null
                    ? new(double.NaN, double.NaN, double.NaN)
                    : await etcd.MeasureAsync(test.EtcdTest, callers, duration);
                if (i < 0) continue;

                samples[test.Name].Store.Add(storeSample);
                samples[test.Name].Etcd.Add(etcdSample);
            }

        foreach (var test in Tests) Report(test.Name, samples[test.Name].Store, samples[test.Name].Etcd);
    }

    private static async Task<Throughput> MeasureAsync(StoreCluster cluster, Test test, int callers, TimeSpan duration)
    {
        var port     = cluster.GetPort(await cluster.WaitForLeaderAsync());
        var estimate = await RunRedisBenchmarkAsync(port, test, callers, requests: 20 * callers);
        var requests = Math.Max(callers, (int)(estimate.PerSecond * duration.TotalSeconds));
        return await RunRedisBenchmarkAsync(port, test, callers, requests);
    }

    private static async Task<Throughput> RunRedisBenchmarkAsync(int port, Test test, int callers, int requests)
    {
        var report = await Programs.Create("redis-benchmark", [
            "-p", $"{port}", "-t", test.StoreTest, "-c", $"{callers}", "-n", $"{requests}", .. test.StoreOptions, "--csv"])
            .RunAsync(package: "redis-tools");
        var lines  = report.Split('\n').Select(line => line.Split(',').Select(cell => cell.Trim('"')).ToArray()).ToList();
        var names  = lines.Single(line => line[0].Equals("test", StringComparison.Ordinal));
        var values = lines.Last(line => line[0].Equals(test.StoreTest, StringComparison.OrdinalIgnoreCase));
        return new(GetValue("rps"), GetValue("p50_latency_ms"), GetValue("p99_latency_ms"));

        double GetValue(string name) => double.Parse(values[System.Array.IndexOf(names, name)], CultureInfo.InvariantCulture);
    }

    private static void Report(string test, List<Throughput> storeSamples, List<Throughput> etcdSamples)
    {
        var ratios = storeSamples.Select((sample, i) => sample.PerSecond / etcdSamples[i].PerSecond).Order().ToList();
        var (store, etcd) = (GetMedian(storeSamples), GetMedian(etcdSamples));
        var ratio = FormattableString.Invariant($"{store.PerSecond / etcd.PerSecond:F1} ({ratios[0]:F1}-{ratios[^1]:F1})");
        Console.WriteLine(FormattableString.Invariant(
            $"{test,-8} {store.PerSecond,9:F0} {etcd.PerSecond,9:F0} {ratio,18}")
            + FormattableString.Invariant($" {store.P50,7:F2} /{store.P99,6:F2} {etcd.P50,6:F2} /{etcd.P99,6:F2}"));
    }

    private static Throughput GetMedian(List<Throughput> samples)
    {
        return new(GetValue(sample => sample.PerSecond), GetValue(sample => sample.P50), GetValue(sample => sample.P99));

        double GetValue(Func<Throughput, double> value) => samples.Median(value);
    }
}

using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>What idle workers cost their servers, beside etcd's leases. All clusters run at the same time.</summary>
internal static class WorkerComparison
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private const int FewWorkers = 10, HandOvers = 9;

    /// <summary>Spreads the renewals over time. Simultaneous ones would share the wake-ups of a server.</summary>
    private static readonly TimeSpan JoinPause = TimeSpan.FromMilliseconds(60);

    private static readonly Cli.Option<int?> WorkersOption = CreateNumber<int>("--workers", "The larger number of workers (500).");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Measurements with that number (2).");
    private static readonly Cli.Option<double?> SecsOption =
        CreateNumber<double>("--secs", "Duration of a measurement, and of the pause before the first (20).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("workers", "Idle workers against etcd's leases.") { WorkersOption, RepsOption, SecsOption }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var workers = input.GetValue(WorkersOption) ?? 500;
        var duration = TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 20);
        if (workers is < FewWorkers + HandOvers or > 1_000)      // each hand-over removes one
            throw new UsageException($"--workers must be from {FewWorkers + HandOvers} to 1000");

        using var etcd = await EtcdFleet.StartAsync(usesOnlyLeader: false);
        using var etcdAtLeader = await EtcdFleet.StartAsync(usesOnlyLeader: true);
        using var ours = new RaftFleet(partitions: workers);
        ours.Servers.StartNodes();
        await ours.Servers.WaitForLeaderAsync();
        IWorkerFleet[] fleets = [ours, etcd, etcdAtLeader];

        Console.WriteLine("| | RxRaft | etcd | etcd, clients only at the leader |");
        Console.WriteLine("|---|---|---|---|");
        await CompareIdleAsync(fleets, workers, duration, input.GetValue(RepsOption) ?? 2);

        var handOvers = new List<string>();
        foreach (var fleet in fleets) handOvers.Add(await MeasureHandOversAsync(fleet));
        Report("graceful hand-over, ms: median / longest", handOvers);

        // Last, because .NET compiles for minutes in a new process that has so little to do.
        await CompareIdleAsync(fleets, FewWorkers, duration, reps: 1);
    }

    private static async Task CompareIdleAsync(IWorkerFleet[] fleets, int workers, TimeSpan duration, int reps)
    {
        await Task.WhenAll(fleets.Select(fleet => ResizeAsync(fleet, workers)));
        await Observable.Timer(duration);
        for (var rep = 0; rep < reps; rep++)
        {
            var costs = await Task.WhenAll(fleets.Select(fleet => MeasureIdleAsync(fleet, workers, duration)));
            Report($"{workers} workers: % of a core / new log entries", costs);
        }
    }

    private static async Task ResizeAsync(IWorkerFleet fleet, int workers)
    {
        var count = await fleet.CountAsync();
        if (count > workers) await fleet.RemoveAsync(count - workers);
        for (; count < workers; count++)
        {
            await fleet.AddAsync();
            await Observable.Timer(JoinPause);
        }
    }

    private static async Task<string> MeasureIdleAsync(IWorkerFleet fleet, int workers, TimeSpan duration)
    {
        var firstIndex = await GetLogIndexAsync(fleet.Servers);
        var before = fleet.Servers.ProcessorSeconds;
        var clock = Stopwatch.StartNew();
        await Observable.Timer(duration);
        var load = (fleet.Servers.ProcessorSeconds - before) / clock.Elapsed.TotalSeconds;
        var entries = await GetLogIndexAsync(fleet.Servers) - firstIndex;
        var owners = await fleet.CountAsync();
        return FormattableString.Invariant($"{100 * load:F1} / {entries}") + (owners == workers ? "" : $" (invalid: {owners} workers)");
    }

    private static async Task<string> MeasureHandOversAsync(IWorkerFleet fleet)
    {
        var times = new List<double>();
        for (var i = 0; i < HandOvers; i++)
        {
            await Observable.Timer(Lifetime / 50);
            times.Add((await fleet.HandOverAsync()).TotalMilliseconds);
        }

        return FormattableString.Invariant($"{times.Median(time => time):F0} / {times.Max():F0}");
    }

    private static async Task<long> GetLogIndexAsync(ServerCluster servers) =>
        long.Parse((await servers.GetStatusAsync(id: 1, default)).View.Split(' ')[1], CultureInfo.InvariantCulture);

    private static void Report(string name, IEnumerable<string> cells) => Console.WriteLine($"| {name} | {string.Join(" | ", cells)} |");
}

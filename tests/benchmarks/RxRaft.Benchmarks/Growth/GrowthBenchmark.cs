using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using static System.FormattableString;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>How costs grow with the number of observers, beside etcd's watches, and with that of jobs, members and locks.</summary>
internal static class GrowthBenchmark
{
    private const string Plain = "plain query", Keyed = "with keys", Etcd = "etcd";
    private const string Observers = "observers", Views = "views", Failover = "failover", Limits = "limits", Failing = "failing";
    private const int WarmUpChanges = 200, MeasuredChanges = 500;

    private static readonly string[] Systems = [Keyed, Plain, Etcd];
    private static readonly int[] Sizes = [100, 2_000, 10_000, 100_000];
    private static readonly string[] Sections = [Observers, Views, Failover, .. CoordinationCosts.Names, Limits, Failing];

    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Runs of each system at each size (3).");
    private static readonly Cli.Option<string> PlotOption = CreateText("--plot", "The SVG file to write (growth.svg).");

    private static readonly Cli.Option<string[]> OnlyOption = new("--only")
    {
        HelpName = "names",
        Description = $"Measure only some of these: {string.Join(", ", Sections)}.",
        AllowMultipleArgumentsPerToken = true,
    };

    public static Cli.Command CreateCommand() =>
        new Cli.Command("growth", "Many observers, jobs, members and locks, up to their limits.") { RepsOption, PlotOption, OnlyOption }
            .RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var (reps, plot) = (input.GetValue(RepsOption) ?? 3, Path.GetFullPath(input.GetValue(PlotOption) ?? "growth.svg"));
        if (!Directory.Exists(Path.GetDirectoryName(plot))) throw new UsageException($"The folder of {plot} does not exist");

        var chosen = input.GetValue(OnlyOption) is [_, ..] names ? [.. names.SelectMany(name => name.Split(','))] : Sections;
        if (chosen.Except(Sections).FirstOrDefault() is { } unknown) throw new UsageException($"--only does not know '{unknown}'");

        if (chosen.Contains(Observers) || chosen.Contains(Views) || chosen.Contains(Failover))
        {
            using var bank = new ObservedBank(accounts: Sizes[^1]);
            await bank.StartAsync();
            if (chosen.Contains(Observers)) await ReportCostsAsync(bank, reps, plot);
            if (chosen.Contains(Views)) await ReportViewsAsync(bank, reps);
            if (chosen.Contains(Failover)) await ReportFailoversAsync(bank, reps);
        }

        if (chosen.Intersect(CoordinationCosts.Names).Any()) Console.WriteLine($"\n{await CoordinationCosts.MeasureAsync(chosen, reps)}");
        if (chosen.Contains(Limits)) Console.WriteLine($"\n{await CoordinationLimits.RunAsync()}");
        if (chosen.Contains(Failing)) Console.WriteLine($"\n{await FailingDeployment.RunAsync()}");
    }

    private static async Task ReportCostsAsync(ObservedBank bank, int reps, string plot)
    {
        var bytes = await MeasureMemoryAsync(bank);
        var costs = await CompareAsync(bank, reps);

        await File.WriteAllTextAsync(plot, Plot.Draw("observers", "processor ms per second", Systems, Sizes, GetLoad));
        Console.WriteLine(Markdown.FormatTable(
            ["observers", .. Systems], Sizes.Select(string[] (size) => [Invariant($"{size:N0}"), .. Systems.Select(Describe(size))])));
        Console.WriteLine(Invariant($"\nAn observer with keys takes **{bytes:N0} bytes** of its node's heap."));

        double GetLoad(string system, int size) => costs[(system, size)].Median(cost => cost.Load);

        Func<string, string> Describe(int size) =>
            system => Invariant($"{GetLoad(system, size):N0} ms/s, {costs[(system, size)].Median(cost => cost.Delay):N1} ms");
    }

    private static async Task ReportViewsAsync(ObservedBank bank, int reps)
    {
        var runs = new List<(int ViewSize, Cost Cost, long Heap)>();
        for (var rep = -1; rep < reps; rep++)       // the first pair warms up
        {
            foreach (var viewSize in (int[])[1, 100])
            {
                await bank.ObserveAsync(Bank.KeyedBalance, Sizes[^1], viewSize);
                var cost = await MeasureAsync(bank.Servers, bank.DepositAsync);
                var heap = await bank.Servers.MeasureHeapAsync(await bank.Servers.WaitForLeaderAsync());
                if (rep >= 0) runs.Add((viewSize, cost, heap));
            }
        }

        Console.WriteLine(Markdown.FormatTable(
            ["observers", "accounts of each", "three voters", "delay", "heap of the leader"],
            runs.GroupBy(run => run.ViewSize).Select(string[] (same) =>
            [
                Invariant($"{Sizes[^1] / same.Key:N0}"), Invariant($"{same.Key}"),
                Invariant($"{same.Median(run => run.Cost.Load):N0} ms/s"), Invariant($"{same.Median(run => run.Cost.Delay):N1} ms"),
                Invariant($"{same.Median(run => run.Heap >> 20):N0} MiB"),
            ])));
    }

    private static async Task<long> MeasureMemoryAsync(ObservedBank bank)
    {
        var leader = await bank.Servers.WaitForLeaderAsync();
        var before = await bank.Servers.MeasureHeapAsync(leader);
        await bank.ObserveAsync(Bank.KeyedBalance, Sizes[^1]);
        var after = await bank.Servers.MeasureHeapAsync(leader);
        return (after - before) / Sizes[^1];
    }

    private static async Task<ILookup<(string System, int Size), Cost>> CompareAsync(ObservedBank bank, int reps)
    {
        using var etcd = await EtcdCluster.StartAsync();
        await etcd.WaitForLeaderAsync();
        await bank.DepositAsync(4 * MeasuredChanges);       // .NET compiles the code of observers meanwhile

        var costs = new List<(string System, int Size, Cost Cost)>();
        foreach (var size in Sizes)
        {
            using var watches = etcd.StartWatches(size);
            for (var rep = 0; rep < reps; rep++)
            {
                costs.Add((Etcd, size, await MeasureAsync(etcd, count => PutAsync(watches, count))));
                foreach (var (system, query) in new[] { (Keyed, Bank.KeyedBalance), (Plain, Bank.Balance) })
                {
                    await bank.ObserveAsync(query, size);
                    costs.Add((system, size, await MeasureAsync(bank.Servers, bank.DepositAsync)));
                }
            }
        }

        return costs.ToLookup(run => (run.System, run.Size), run => run.Cost);
    }

    private static async Task<double> PutAsync(TestProcess driver, int count) =>
        double.Parse(await driver.RequestAsync($"{count}"), CultureInfo.InvariantCulture);

    private static async Task<Cost> MeasureAsync(ServerCluster servers, Func<int, Task<double>> change)
    {
        await change(WarmUpChanges);
        var (before, clock) = (servers.ProcessorSeconds, Stopwatch.StartNew());
        var delay = await change(MeasuredChanges);
        return new(1_000 * (servers.ProcessorSeconds - before) / clock.Elapsed.TotalSeconds, delay);
    }

    private static async Task ReportFailoversAsync(ObservedBank bank, int reps)
    {
        await bank.ObserveAsync(Bank.BalanceWithBonus, Sizes[^1]);
        var kills = new List<(double Seconds, int LostLeases)>();
        while (kills.Count < reps) kills.Add(await bank.KillLeaderAsync());

        Console.WriteLine(Invariant($"When the leader is killed, and one command then changes {Sizes[^1]:N0} results,"));
        Console.WriteLine(Invariant($"all observers are current **{kills.Median(kill => kill.Seconds):F1} s** after the kill ")
            + Invariant($"(at most {kills.Max(kill => kill.Seconds):F1} s). Leases lost: {kills.Sum(kill => kill.LostLeases)}."));
    }

    /// <param name="Load">The processor time of the three servers, in ms per second.</param>
    /// <param name="Delay">The median time from a call to its observer, in ms.</param>
    private sealed record Cost(double Load, double Delay);
}

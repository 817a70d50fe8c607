using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>What three processes with TLS cost at fixed rates: RxRaft, also native, its floor, and etcd, in turns.</summary>
internal sealed class DeployedCost
{
    public static readonly Cli.Option<string> BaselineOption =
        CreateText("--baseline", "The program RxRaft.Benchmarks.Deployed of another build, to compare with.");

    private const string Ours = "RxRaft", Native = "native", Floor = "floor", Etcd = "etcd";
    private const string ReadyToRun = "ReadyToRun", Host = "host", Baseline = "baseline";

    private static readonly string[] Systems = [Ours, Native, Floor, Etcd];

    private static readonly Row Start = new("start to first write: processor ms", "start", sample => sample.ProcessorMs);
    private static readonly Row Idle = new("idle: processor ms per second", "idle", GetLoad);
    private static readonly Row Slow = new("100 writes a second: processor ms per second", "100/s", GetLoad);
    private static readonly Row Fast = new("1,000 a second: processor ms per second", "1000/s", GetLoad);
    private static readonly Row Latency = new("1,000 a second: p99 latency, ms", "1000/s", sample => sample.P99);
    private static readonly Row Memory = new("memory of a node, idle after the small writes: MiB", "idle", GetMemory);
    private static readonly Row Threads = new("threads of a node", "idle", sample => sample.Threads);

    private static readonly Row[] Rows =
    [
        Start, Idle, Slow, Fast, Latency,
        new("1,000 a second: MiB written per second", "1000/s", sample => sample.WrittenBytes / sample.Seconds / (1 << 20)),
        new("1,000 a second, the first 10 s: processor ms per second", "cold", GetLoad),
        new("100 a second of 100 kB: processor ms per second", "100000 B", GetLoad),
        new("100 a second of 100 kB: p99 latency, ms", "100000 B", sample => sample.P99),
        new("100 a second of 100 kB: memory of a node, MiB", "100000 B", GetMemory),
        Memory, Threads,
    ];

    private readonly List<(string System, CostSample Sample)> samples = [];

    public string Table => FormatTable()
        + $"\n\nPublished with ReadyToRun, as the template is, the start needs {Format(ReadyToRun, Start)} ms. "
        + $"Three empty hosts need {Format(Host, Start)} ms,\nand each has {Format(Host, Memory with { Load = "start" })} MiB "
        + $"and {Format(Host, Threads with { Load = "start" })} threads.";

    public string SubscriberTable => Markdown.FormatTable(
        ["clients with a subscription", "threads of a node", "its memory, MiB", "processor ms per second"],
        Subscribers.Select(string[] (sample) => [sample.Name, $"{sample.Threads}", $"{GetMemory(sample):N0}", $"{GetLoad(sample):N0}"]));

    public string LatencyPlot => Plot.Draw("writes offered per second", "p99 latency, ms", Systems, [100, 300, 1_000, 3_000, 5_000],
        (system, rate) => GetMedian(system, Latency with { Load = $"{rate}/s" }));

    public string SizePlot => Plot.Draw("bytes in a command", "processor ms per second", Systems, [100, 1_000, 10_000, 100_000],
        (system, bytes) => GetMedian(system, bytes == 100 ? Slow : Slow with { Load = $"{bytes} B" }));

    private List<CostSample> Subscribers { get; set; } = [];

    public static Cli.Command CreateCommand()
    {
        var turns = CreateNumber<int>("--reps", "Number of turns of each system (3).");
        return new Cli.Command("deployed", "Three processes with TLS at fixed rates, beside etcd.") { turns, BaselineOption }
            .RunsAsync(input => MeasureAsync(input.GetValue(turns) ?? 3, input.GetValue(BaselineOption)));
    }

    /// <summary>Measures, and prints the tables.</summary>
    public static async Task<DeployedCost> MeasureAsync(int turns, string? baseline)
    {
        await Programs.Create("etcd", "--version").RunAsync(package: "etcd-server");
        using var plain = await DeployedDriver.PublishAsync(isReadyToRun: false);
        using var published = await DeployedDriver.PublishAsync(isReadyToRun: true);
        await plain.AddNativeServerAsync();
        List<(string Name, string Program, string System)> runs =
        [
            (Floor, plain.Program, "floor"), (Etcd, plain.Program, "etcd"),
            (Native, plain.Program, "native"), (Ours, plain.Program, "rxraft"),
        ];
        if (baseline is not null) runs.Add((Baseline, baseline, "rxraft"));

        var cost = new DeployedCost();
        for (var turn = 0; turn < turns; turn++)
        {
            await cost.AddAsync(Host, plain.Program, "host", []);
            await cost.AddAsync(ReadyToRun, published.Program, "rxraft", []);

            // The order rotates. Otherwise a periodic stall of the disk could hit the same load in every turn.
            var first = turn % runs.Count;
            foreach (var run in runs[first..].Concat(runs[..first]))
                await cost.AddAsync(run.Name, run.Program, run.System, ListLoads(restSeconds: run.System == "rxraft" ? 20 : 2));
        }

        var crowd = await DeployedDriver.RunAsync(
            plain.Program, "rxraft", "warm-up:500:100:20:5", "5:20:100:12", "50:20:100:12:45", "500:20:100:12:450");
        cost.Subscribers = crowd[2..];
        Console.WriteLine($"{cost.Table}\n\n{cost.SubscriberTable}\n");
        if (baseline is not null) Console.WriteLine(cost.CompareWithBaseline());
        return cost;
    }

    /// <param name="restSeconds">The time for .NET to optimize the code of an idle process.</param>
    private static string[] ListLoads(int restSeconds) =>
    [
        "cold:1000:100:10", "warm-up:1000:100:20", "1000/s:1000:100:10", "100/s:100:100:10", $"rest:0:0:{restSeconds}", "idle:0:0:20",
        "300/s:300:100:4", "3000/s:3000:100:4", "5000/s:5000:100:3", "1000 B:100:1000:4", "10000 B:100:10000:4", "100000 B:100:100000:15",
    ];

    private static double GetLoad(CostSample sample) => sample.ProcessorMs / sample.Seconds;

    private static double GetMemory(CostSample sample) => sample.ResidentBytes / (1 << 20);

    private async Task AddAsync(string name, string program, string system, string[] loads)
    {
        foreach (var sample in await DeployedDriver.RunAsync(program, system, loads))
        {
            Console.Error.WriteLine($"{name}: {sample}");
            samples.Add((name, sample));
        }
    }

    private IEnumerable<double> GetValues(string system, Row row) =>
        samples.Where(taken => taken.System == system && taken.Sample.Name == row.Load).Select(taken => row.GetValue(taken.Sample));

    private double GetMedian(string system, Row row) => GetValues(system, row).Median(value => value);

    private string Format(string system, Row row) => GetMedian(system, row) is var median && median < 10 ? $"{median:N1}" : $"{median:N0}";

    private string FormatTable() => Markdown.FormatTable(
        ["", .. Systems], Rows.Select(string[] (row) => [row.Title, .. Systems.Select(system => Format(system, row))]));

    private string CompareWithBaseline()
    {
        return Markdown.FormatTable(
            ["", "baseline", "ratio in each turn"],
            [Compare(ReadyToRun, Start with { Title = "start with ReadyToRun" }), .. Rows.Select(row => Compare(Ours, row))]);

        string[] Compare(string system, Row row)
        {
            var ratios = Enumerable.Zip(GetValues(system, row), GetValues(Baseline, row), (now, before) => $"{now / before:F2}");
            return [row.Title, Format(Baseline, row), string.Join(", ", ratios)];
        }
    }

    /// <param name="Load">The name of its samples.</param>
    private sealed record Row(string Title, string Load, Func<CostSample, double> GetValue);
}

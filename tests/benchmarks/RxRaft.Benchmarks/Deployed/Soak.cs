using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Checks that a long run at 100 writes a second leaks nothing.</summary>
internal static class Soak
{
    private const int Quarters = 4;

    /// <summary>The garbage collector and the thread pool vary by about this much.</summary>
    private const double AllowedGrowth = 1.1;

    /// <summary>Fills the window of the feed, which would otherwise grow for more than half an hour.</summary>
    private static readonly string[] WarmUp = ["warm-up:1000:100:10", "warm-up:3000:100:80"];

    private static readonly (string Name, Func<CostSample, double> GetValue)[] Resources =
    [
        ("memory, MiB", sample => sample.ResidentBytes / (1 << 20)), ("threads", sample => sample.Threads),
        ("handles", sample => sample.Handles), ("disk, MiB", sample => sample.DiskBytes / (1 << 20)),
    ];

    public static Cli.Command CreateCommand()
    {
        var minutes = CreateNumber<int>("--minutes", "Duration after the warm-up (60).");
        var command = new Cli.Command("soak", "Exits with 1 if memory, threads, handles or disk grow during a long run.") { minutes };
        command.SetAction((input, _) => RunAsync(input.GetValue(minutes) ?? 60));
        return command;
    }

    private static async Task<int> RunAsync(int minutes)
    {
        using var driver = await DeployedDriver.PublishAsync(isReadyToRun: false);
        var loads = Enumerable.Repeat($"soak:100:100:{60 / Quarters}", Quarters * minutes);
        var samples = await DeployedDriver.RunAsync(driver.Program, "rxraft", [.. WarmUp, .. loads]);
        var quarters = samples.Where(sample => sample.Name == "soak").Chunk(minutes).ToList();
        Console.WriteLine(Markdown.FormatTable(
            ["the largest node", "first quarter", "second", "third", "last"],
            Resources.Select(string[] (row) => [row.Name, .. quarters.Select(part => FormatRange(part.Select(row.GetValue)))])));

        var grown = Resources.Where(resource => quarters[^1].Max(resource.GetValue) > AllowedGrowth * quarters[0].Max(resource.GetValue))
            .Select(resource => resource.Name).ToList();
        Console.WriteLine(grown is [] ? "Nothing has grown" : $"Grown: {string.Join("; ", grown)}");
        return grown is [] ? 0 : 1;
    }

    private static string FormatRange(IEnumerable<double> values) => $"{values.Min():N0} to {values.Max():N0}";
}

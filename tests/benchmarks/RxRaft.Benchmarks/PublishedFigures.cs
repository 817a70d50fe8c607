using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading.Tasks;
using RxRaft.Benchmarks.Deployed;

namespace RxRaft.Benchmarks;

/// <summary>Measures all that is published, and writes it to the benchmark page.</summary>
internal static class PublishedFigures
{
    private const string Folder = "tests/benchmarks", Page = $"{Folder}/README.md";

    /// <summary>Each is printed by the benchmark with its name, except that <c>growth</c> prints three.</summary>
    private static readonly string[] Sections =
        ["service", "state", "keys", "failover", "feed", "growth", "views", "coordination", "locks", "workers"];

    private static readonly Cli.Option<int?> RepsOption =
        CommandOptions.CreateNumber<int>("--reps", "Runs of each system, as deployed and at full speed (3).");

    private static readonly Cli.Option<bool> DeployedOption =
        CommandOptions.CreateFlag("--only-deployed", "Measure and write only the section 'As deployed'.");

    public static Cli.Command CreateCommand() => new Cli.Command("all", "Measures all published figures, and writes the page.")
    {
        RepsOption, DeployedOption, DeployedCost.BaselineOption,
    }.RunsAsync(async input =>
    {
        if (!File.Exists(Page)) throw new UsageException("Run this in the root of the repository");

        var turns = input.GetValue(RepsOption) ?? 3;
        var setup = $"{await DescribeSetupAsync()} Runs of each system: **{turns}**.";
        var redis = input.GetValue(DeployedOption) ? null : await DescribeRedisAsync();
        WriteDeployed(await DeployedCost.MeasureAsync(turns, input.GetValue(DeployedCost.BaselineOption)), setup);
        if (redis is not null) await WriteOthersAsync(turns, $"{setup} {redis}");
    });

    private static void WriteDeployed(DeployedCost deployed, string setup)
    {
        Markdown.ReplaceSection(Page, "deployed", $"{deployed.Table}\n\n{setup}");
        Markdown.ReplaceSection(Page, "subscribers", deployed.SubscriberTable);
        File.WriteAllText($"{Folder}/latency.svg", deployed.LatencyPlot);
        File.WriteAllText($"{Folder}/size.svg", deployed.SizePlot);
    }

    private static async Task WriteOthersAsync(int turns, string setup)
    {
        Markdown.ReplaceSection(Page, "setup", "**The last run has not ended, so these tables are from different builds.**");
        foreach (var name in Sections)
        {
            string[] arguments = name switch
            {
                "service" => [name, "--reps", $"{turns}"],
                "growth" => [name, "--reps", $"{turns}", "--plot", $"{Folder}/growth.svg", "--only", "observers", "failover"],
                "views" => ["growth", "--reps", $"{turns}", "--only", name],
                "coordination" => ["growth", "--reps", $"{turns}", "--only", .. CoordinationCosts.Names, "limits"],
                _ => [name],
            };
            var text = await ServiceProcess.Create(arguments).RunAsync();
            Console.WriteLine($"\n{text}");
            Markdown.ReplaceSection(Page, name, text);
        }

        Markdown.ReplaceSection(Page, "setup", setup);
    }

    /// <summary>Also finds a missing program, before much time is spent.</summary>
    private static async Task<string> DescribeSetupAsync()
    {
        var commit = await Programs.Create("git", "describe", "--always", "--dirty").RunAsync();
        var etcd = await Programs.Create("etcd", "--version").RunAsync(package: "etcd-server");
        return $"Measured on {DateTime.UtcNow:yyyy-MM-dd} at commit {commit}, on {Environment.ProcessorCount} cores with "
            + $"{RuntimeInformation.OSDescription},\n{RuntimeInformation.FrameworkDescription} and etcd {GetVersion(etcd)}.";
    }

    /// <inheritdoc cref="DescribeSetupAsync"/>
    private static async Task<string> DescribeRedisAsync()
    {
        await Programs.Create("go", "version").RunAsync(package: "golang-go golang-etcd-server-dev");
        return $"Redis is {GetVersion(await Programs.Create("redis-server", "--version").RunAsync(package: "redis-server"))}.";
    }

    private static string GetVersion(string output) => output.Split(' ', '=', '\n').First(word => word is [>= '0' and <= '9', ..]);
}

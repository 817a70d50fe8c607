using System.Threading.Tasks;
using RxRaft.Benchmarks.Deployed;

namespace RxRaft.Benchmarks;

/// <summary>Runs one benchmark.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        var root = new Cli.RootCommand("Measures RxRaft, and compares it with other programs.")
        {
            PublishedFigures.CreateCommand(),
            DeployedCost.CreateCommand(),
            ServiceComparison.CreateCommand(),
            WarmUpEffect.CreateCommand(),
            StateCost.CreateCommand(),
            BackupCost.CreateCommand(),
            KeySize.CreateCommand(),
            KeySoak.CreateCommand(),
            FailoverTime.CreateCommand(),
            FeedBenchmark.CreateCommand(),
            LockComparison.CreateCommand(),
            WorkerComparison.CreateCommand(),
            GrowthBenchmark.CreateCommand(),
            Soak.CreateCommand(),
            Ablation.CreateCommand(),
            ServiceComparison.CreateTurnCommand(),
            WarmUpEffect.CreateTurnCommand(),
            StateCost.CreateTurnCommand(),
            Ablation.CreateTurnCommand(),
            DotNextProcesses.CreateNodeCommand(),
            WorkerServers.CreateNodeCommand(),
            KeySoak.CreateVoterCommand(),
            LockServers.CreateVoterCommand(),
            LockComparison.CreateHolderCommand(),
        };
        var input = root.Parse(args is [] ? ["--help"] : args);
        if (input.Errors is [var error, ..])
            return ReportUsage(input.UnmatchedTokens is [var token, ..] ? $"'{token}' is unknown here" : error.Message.TrimEnd('.'));

        try
        {
            return await input.InvokeAsync(new() { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (UsageException usage)
        {
            return ReportUsage(usage.Message);
        }
    }

    private static int ReportUsage(string problem)
    {
        Console.Error.WriteLine($"{problem}: see --help");
        return 2;
    }
}

using System.Threading.Tasks;
using BenchmarkDotNet.Running;

namespace RxRaft.Benchmarks;

/// <summary>Runs one benchmark.</summary>
internal static class Program
{
    /// <remarks>The measured start of a node must not include the parser of the command line.</remarks>
    private static Task<int> Main(string[] args) => args is [StartCost.TurnArgument] ? StartCost.RunTurnAsync() : RunAsync(args);

    private static async Task<int> RunAsync(string[] args)
    {
        var root = new Cli.RootCommand("Measures RxRaft, and compares it with other programs.")
        {
            CoreThroughput.CreateCommand(),
            ServiceComparison.CreateCommand(),
            StateCost.CreateCommand(),
            DiskUsage.CreateCommand(),
            KeySize.CreateCommand(),
            StartCost.CreateCommand(),
            MemoryLimit.CreateCommand(),
            ClusterComparison.CreateCommand(),
            Ablation.CreateCommand(),
            new Cli.Command("apply", "The cost of applying commands.").Runs(_ => ApplyCost.Run()),
            new Cli.Command("memory", "The memory of the log.").Runs(_ => LogMemory.Run()),
            new Cli.Command("wire", "The cost of encoding and sending messages.").Runs(_ => TransportCost.Run()),
            InProcessCommitCost.CreateCommand(),
            JournalCost.CreateCommand(),
            StreamThroughput.CreateCommand(),
            FeedBenchmark.CreateCommand(),
            StoreThroughput.CreateCommand(),
            FailoverTime.CreateCommand(),
            IdleCost.CreateCommand(),
            LockComparison.CreateCommand(),
            WorkerComparison.CreateCommand(),
            CreateMicrobenchmark("election"),
            CreateMicrobenchmark("step"),
            CreateMicrobenchmark("loglength"),
            CreateMicrobenchmark("virtualtime"),
            ServiceComparison.CreateTurnCommand(),
            StateCost.CreateTurnCommand(),
            Ablation.CreateTurnCommand(),
            MemoryLimit.CreateNodeCommand(),
            DotNextProcesses.CreateNodeCommand(),
            WorkerServers.CreateNodeCommand(),
            TimerDelay.CreateNodeCommand(),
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

    private static Cli.Command CreateMicrobenchmark(string name)
    {
        var quick = CommandOptions.CreateFlag("--quick", "Run in this process, for some seconds.");
        var command = new Cli.Command(name, "A microbenchmark. Further arguments go to BenchmarkDotNet.") { quick };
        command.TreatUnmatchedTokensAsErrors = false;
        return command.Runs(input =>
        {
            string[] job = input.GetValue(quick) ? ["--job", "short", "--inProcess"] : [];
            BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly)
                .Run(["--filter", $"*.{name}Benchmarks.*", .. job, .. input.UnmatchedTokens]);
        });
    }
}

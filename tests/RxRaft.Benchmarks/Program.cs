using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using BenchmarkDotNet.Running;

namespace RxRaft.Benchmarks;

/// <summary>Runs one benchmark. Without arguments, lists the benchmarks that use BenchmarkDotNet.</summary>
/// <remarks>
/// <c>core</c>, <c>apply</c>, <c>memory</c>, <c>wire</c>, <c>inline</c>, <c>journal</c>, <c>cluster</c>, <c>redis</c>, <c>idle</c>,
/// <c>locks</c> and <c>failover</c> print reports of their own. <c>election</c>, <c>step</c>, <c>loglength</c> and <c>virtualtime</c> use
/// BenchmarkDotNet; with <c>--quick</c> they run in this process and take seconds.
/// </remarks>
internal static class Program
{
    private static async Task Main(string[] args)
    {
        if (args is ["core", ..]) CoreThroughput.Run(args[1..]);
        else if (args is ["ablation", ..]) Ablation.Run(args[1..]);
        else if (args is ["apply"]) ApplyCost.Run();
        else if (args is ["memory"]) LogMemory.Run();
        else if (args is ["wire"]) TransportCost.Run();
        else if (args is ["inline", ..]) await InProcessCommitCost.RunAsync(args[1..]);
        else if (args is ["redis", ..]) await StoreThroughput.RunAsync(args[1..]);
        else if (args is ["failover", ..]) await FailoverTime.RunAsync(args[1..]);
        else if (args is [DotNextProcesses.NodeCommand, ..]) await DotNextProcesses.RunNodeAsync(args[1..]);
        else if (args is ["locks", ..]) await LockComparison.RunAsync(args[1..]);
        else if (args is ["idle", ..]) await IdleCost.RunAsync(args[1..]);
        else if (args is ["journal", ..]) await JournalCost.RunAsync(args[1..]);
        else if (args is ["cluster", "--serve"]) await ClusterProcess.ServeAsync();
        else if (args is ["cluster", ..]) await ClusterComparison.RunAsync(args[1..]);
        else BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run([.. args is [] ? ListArguments : args.SelectMany(Expand)]);
    }

    private static readonly string[] ListArguments = ["--list", "flat"];

    /// <summary>Converts the short forms to arguments of BenchmarkDotNet.</summary>
    private static IEnumerable<string> Expand(string argument, int position) => argument switch
    {
        "--quick" => ["--job", "short", "--inProcess"],
        _ when position == 0 && !argument.StartsWith('-') => ["--filter", $"*.{argument}Benchmarks.*"],
        _ => [argument],
    };
}

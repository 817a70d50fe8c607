using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>The time without a leader after the leader's process is killed, for the key-value sample, etcd and DotNext.</summary>
/// <remarks>Each round kills the leaders one after the other, and then restarts them together: no start disturbs a measurement.</remarks>
internal static class FailoverTime
{
    private static readonly Cli.Option<int?> KillsOption = CreateNumber<int>("--kills", "Number of kills (15).");
    private static readonly Cli.Option<int?> ElectionMsOption = CreateNumber<int>("--election-ms", "Minimum election timeout (1000).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Without etcd and DotNext.");
    private static readonly Cli.Option<string> BaselineOption =
        CreateText("--baseline", "The assembly of another build of the key-value sample, to measure too.");
    private static readonly Cli.Option<string> TemplatesOption =
        CreateText("--templates", "Instead, the first fail-over of published services from the template: their programs, with commas.");
    private static readonly Cli.Option<int?> OthersEveryOption =
        CreateNumber<int>("--others-every", "The others take part in one of so many rounds (5).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("failover", "Time until the next write after kill -9 of the leader, compared with etcd and DotNext.")
        {
            KillsOption, ElectionMsOption, OursOption, BaselineOption, TemplatesOption, OthersEveryOption,
        }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var kills = input.GetValue(KillsOption) ?? 15;
        var rows = CreateRows(input).ToList();
        try
        {
            for (var round = 0; round < kills; round++)
            {
                var due = rows.FindAll(row => round % row.Every == 0);
                foreach (var row in due) row.Cluster.StartNodes();
                await Task.WhenAll(due.Select(WaitUntilReadyAsync));

                // The order alternates, because at the first kill the restarted processes are still compiling code.
                foreach (var row in round % 2 == 0 ? due : Enumerable.Reverse(due)) row.Kills.Add(await MeasureAsync(row.Cluster));
                foreach (var row in due.Where(row => row.Cluster is TemplateCluster)) row.Cluster.Clear();  // each kill is a first one
                var times = due.Select(row => $"{row.Cluster.Name} {row.Kills[^1].FromClose:F0}");
                Console.Error.WriteLine($"{round + 1,3}: {string.Join(", ", times)}");
            }
        }
        finally
        {
            foreach (var row in rows) row.Cluster.Dispose();
        }

        Console.WriteLine(Markdown.FormatTable(
            ["ms: median / longest", "kills", "from the sockets closing", "from the kill"], rows.Select(row => row.Cells)));
    }

    private static IEnumerable<Row> CreateRows(Cli.ParseResult input)
    {
        var every = input.GetValue(OthersEveryOption) ?? 5;     // waiting for timeouts takes long
        var timeout = input.GetValue(ElectionMsOption) ?? 1000;
        if (input.GetValue(TemplatesOption) is { } programs)
        {
            foreach (var program in programs.Split(','))
                yield return new(new TemplateCluster(timeout, Path.GetFullPath(program)), timeout, Every: 1);
            yield break;
        }

        yield return new(new StoreCluster(timeout), timeout, Every: 1);
        if (input.GetValue(BaselineOption) is { } path) yield return new(new StoreCluster(timeout, path), timeout, every);
        if (input.GetValue(OursOption)) yield break;

        yield return new(new EtcdCluster(timeout), timeout, every);
        yield return new(new DotNextProcesses(timeout), timeout, every);
    }

    private static async Task WaitUntilReadyAsync(Row row)
    {
        // RxRaft votes early only once per maximum election timeout, and not within the minimum after a start.
        var sinceKill = PauseAsync(2 * row.ElectionMs);
        try
        {
            await row.Cluster.WaitForLeaderAsync();
        }
        catch (TimeoutException failure) when (row.Cluster is not StoreCluster)
        {
            Console.Error.WriteLine($"{failure.Message}; continuing with a new cluster");
            row.Cluster.Clear();
            row.Cluster.StartNodes();
            await row.Cluster.WaitForLeaderAsync();
        }

        var sinceStart = PauseAsync(Math.Max(row.ElectionMs, 2_000));

        // Without some writes now, a new process would begin to optimize their code just when the leader is killed.
        using var warmUp = new CancellationTokenSource(TimeSpan.FromSeconds(1.5));
        while (!warmUp.IsCancellationRequested)
            await Task.WhenAll([PauseAsync(10), .. ServerCluster.NodeIds.Select(id => row.Cluster.TryWriteAsync(id, warmUp.Token))]);
        await Task.WhenAll(sinceKill, sinceStart);

        static async Task PauseAsync(int milliseconds) => await Observable.Timer(TimeSpan.FromMilliseconds(milliseconds));
    }

    private static async Task<LeaderKill> MeasureAsync(ServerCluster cluster) =>
        await LeaderKill.MeasureAsync(cluster) ?? await MeasureAsync(cluster);

    private sealed record Row(ServerCluster Cluster, int ElectionMs, int Every)
    {
        public List<LeaderKill> Kills { get; } = [];

        public string[] Cells => [Cluster.Name, $"{Kills.Count}", Summarize(kill => kill.FromClose), Summarize(kill => kill.FromKill)];

        private string Summarize(Func<LeaderKill, double> getTime) => $"{Kills.Median(getTime):N0} / {Kills.Max(getTime):N0}";
    }
}

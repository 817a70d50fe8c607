using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Compares the bank with DotNext's several times in the same processes, to tell their warm-up from noise.</summary>
internal static class WarmUpEffect
{
    private static readonly int[] Callers = [1, 64, 1_024];

    /// <summary>Seconds under load. <see cref="ServiceComparison"/> measures at the second one.</summary>
    private static readonly int[] Ages = [4, 19, 35];

    public static Cli.Command CreateCommand()
    {
        var turns = CreateNumber<int>("--reps", "Number of turns of each side (3).");
        return new Cli.Command("warm-up", "The ratio to DotNext, after three times of warm-up.") { turns }
            .RunsAsync(input => CompareAsync(input.GetValue(turns) ?? 3));
    }

    public static Cli.Command CreateTurnCommand()
    {
        var side = new Cli.Argument<string>("side");
        return new Cli.Command("warm-up-turn") { Hidden = true, Arguments = { side } }
            .RunsAsync(input => MeasureAsync(input.GetValue(side) == "dotnext" ? RunDotNextAsync : RunRxRaftAsync));
    }

    private static async Task CompareAsync(int turns)
    {
        List<(double[][] Ours, double[][] Theirs)> pairs = [];
        for (var turn = 0; turn < turns; turn++) pairs.Add((await RunTurnAsync("rxraft"), await RunTurnAsync("dotnext")));

        Console.WriteLine(Markdown.FormatTable(
            ["times as fast, in each pair", "1 caller", "64", "1,024"],
            Ages.Select(string[] (age, row) => [$"after {age} s", .. Callers.Select((_, column) => FormatRatios(row, column))])));

        string FormatRatios(int row, int column) =>
            string.Join(", ", pairs.Select(pair => $"{pair.Ours[row][column] / pair.Theirs[row][column]:F1}"));
    }

    private static async Task<double[][]> RunTurnAsync(string side)
    {
        var rates = await ServiceProcess.Create("warm-up-turn", side).RunAsync();
        Console.Error.WriteLine($"{side}: {rates}");
        return JsonSerializer.Deserialize<double[][]>(rates)!;
    }

    private static async Task RunRxRaftAsync(Load load)
    {
        using var stop = new CancellationTokenSource();
        await using var bank = new HostedCluster<Accounts>(new Bank());
        await bank.StartAll();
        var leader = bank.LeaderClient;
        await load(() => leader.ProposeAsync(Deposit.Draw(), stop.Token));
    }

    private static async Task RunDotNextAsync(Load load)
    {
        using var stop = new CancellationTokenSource();
        await using var dotNext = await DotNextCluster.StartAsync();
        await load(() => dotNext.CommitAsync(JsonSerializer.SerializeToUtf8Bytes(Deposit.Draw()), stop.Token));
    }

    /// <remarks>Each age gets a new cluster, because our driver for DotNext takes no snapshots, and its log would keep growing.</remarks>
    private static async Task MeasureAsync(Func<Load, Task> runCluster)
    {
        var underLoad = new System.Diagnostics.Stopwatch();
        List<double> rates = [];
        foreach (var age in Ages) await runCluster(call => LoadAsync(call, age));
        Console.WriteLine(JsonSerializer.Serialize(rates.Chunk(Callers.Length)));

        async Task LoadAsync(Func<Task> call, int age)
        {
            underLoad.Start();
            while (underLoad.Elapsed.TotalSeconds < age) await CommitSample.CallAsync(call, callers: 64, TimeSpan.FromSeconds(1));
            foreach (var callers in Callers) rates.Add((await CommitSample.MeasureAsync(call, callers, TimeSpan.FromSeconds(1))).PerSecond);
            underLoad.Stop();
        }
    }

    /// <summary>Keeps making a call to a cluster, and measures its rate.</summary>
    private delegate Task Load(Func<Task> call);
}

using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures the example bank with a token and default settings, beside other libraries that do the same work.</summary>
/// <remarks>Each turn of a side is a new process. Its lines have a name, a number of callers, and calls per second.</remarks>
internal static class ServiceComparison
{
    private const string DotNextRow = "DotNext, the bank";

    private static readonly int[] Callers = [1, 64, 1_024];

    /// <summary>On two busy cores, .NET needs 10 to 15 s to optimize the code of a new process. Each row adds a little code.</summary>
    public static readonly TimeSpan ProcessWarmUp = TimeSpan.FromSeconds(15), RowWarmUp = TimeSpan.FromSeconds(4);

    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of turns of each side (3).");
    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Duration of a sample (1).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Leave out DotNext, Kommander and etcd.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("service", "The example bank, against DotNext, Kommander and etcd.") { RepsOption, SecsOption, OursOption }
            .RunsAsync(input => CompareAsync(input.GetValue(RepsOption) ?? 3, input.GetValue(SecsOption) ?? 1, input.GetValue(OursOption)));

    public static Cli.Command CreateTurnCommand()
    {
        var (side, seconds) = (new Cli.Argument<string>("side"), new Cli.Argument<double>("seconds"));
        return new Cli.Command("service-turn") { Hidden = true, Arguments = { side, seconds } }.RunsAsync(input =>
        {
            var duration = TimeSpan.FromSeconds(input.GetValue(seconds));
            return input.GetValue(side) == "dotnext" ? RunDotNextAsync(duration) : RunRxRaftAsync(duration);
        });
    }

    private static async Task CompareAsync(int repetitions, double seconds, bool isOursOnly)
    {
        var directory = Directory.CreateTempSubdirectory("rxraft-service-");
        try
        {
            var length = seconds.ToString(CultureInfo.InvariantCulture);
            List<Func<Task<string>>> sides = [() => ServiceProcess.Create("service-turn", "rxraft", length).RunAsync()];
            if (!isOursOnly)
            {
                var kommander = await BuildKommanderAsync(directory.FullName);
                sides.Add(() => ServiceProcess.Create("service-turn", "dotnext", length).RunAsync());
                sides.Add(() => Programs.Dotnet([kommander, length, .. FreePorts.GetPorts(3).Select(port => $"{port}")])
                    .RunAsync());
                sides.Add(() => RunEtcdAsync(TimeSpan.FromSeconds(seconds)));
            }

            List<string> lines = [];
            for (var turn = 0; turn < repetitions * sides.Count; turn++) lines.AddRange((await sides[turn % sides.Count]()).Split('\n'));
            Print(lines);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static void Print(List<string> lines)
    {
        var rows = lines.Select(line => line.Split(';')).GroupBy(fields => fields[0]);
        Console.WriteLine(Markdown.FormatTable(
            ["per second", "1 caller", "64", "1,024"],
            rows.Select(string[] (row) => [row.Key, .. Callers.Select(callers => $"{GetMedian(row, callers):N0}")])));

        if (rows.FirstOrDefault(row => row.Key == DotNextRow) is { } dotNext)
        {
            var ranges = Callers
                .Select(count => Enumerable.Zip(GetRates(rows.First(), count), GetRates(dotNext, count), (ours, theirs) => ours / theirs))
                .Select(ratios => $"{ratios.Min():F1} to {ratios.Max():F1}");
            Console.WriteLine($"\nIn the single runs, the bank was {string.Join(", ", ranges)} times as fast as DotNext's.");
        }

        static double GetMedian(IEnumerable<string[]> row, int callers) => GetRates(row, callers).Median(rate => rate);

        static IEnumerable<double> GetRates(IEnumerable<string[]> row, int callers) =>
            row.Where(fields => fields[1] == $"{callers}").Select(fields => double.Parse(fields[2], CultureInfo.InvariantCulture));
    }

    private static async Task RunRxRaftAsync(TimeSpan duration)
    {
        using var stop = new CancellationTokenSource();
        var token = stop.Token;
        var balance = Bank.Balance;
        await using var bank = new HostedCluster<Accounts>(new Bank());
        await bank.StartAll();
        await using var connection = bank.Connect();
        var remote = connection.GetClient<Accounts>();
        var leader = bank.LeaderClient;
        await CommitSample.CallAsync(() => leader.ProposeAsync(Deposit.Draw(), token), callers: 64, ProcessWarmUp);
        await MeasureAsync("RxRaft, the bank", () => leader.ProposeAsync(Deposit.Draw(), token), duration);
        await MeasureAsync("RxRaft, the bank by RaftClient", () => remote.ProposeAsync(Deposit.Draw(), token), duration);
        await MeasureAsync("RxRaft, a read by RaftClient", () => remote.ReadAsync(balance.For(Deposit.DrawAccount()), token), duration);

        await using (var recorded = new HostedCluster<Accounts>(new Bank()) { HasJournals = true })
        {
            await recorded.StartAll();
            var node = recorded.LeaderClient;
            await MeasureAsync("RxRaft, the bank with a journal", () => node.ProposeAsync(Deposit.Draw(), token), duration);
        }

        await using (var mixed = new HostedCluster<Accounts>(new Bank()))
        {
            await mixed.StartAll();
            mixed.NextRelease = new Bank { Release = 2 };
            await mixed.RestartFollowerAsync();
            var node = mixed.LeaderClient;
            await MeasureAsync("RxRaft, the bank with two builds", () => node.ProposeAsync(Deposit.Draw(), token), duration);
        }

        // Last, because the keys stay in the state.
        await MeasureAsync("RxRaft, the bank with idempotency keys",
            () => leader.ProposeAsync(Deposit.Draw(), $"{Guid.NewGuid()}", token), duration);
    }

    private static async Task RunDotNextAsync(TimeSpan duration)
    {
        using var stop = new CancellationTokenSource();
        await using var dotNext = await DotNextCluster.StartAsync();
        await CommitSample.CallAsync(DepositAsync, callers: 64, ProcessWarmUp);
        await MeasureAsync(DotNextRow, DepositAsync, duration);

        Task DepositAsync() => dotNext.CommitAsync(JsonSerializer.SerializeToUtf8Bytes(Deposit.Draw()), stop.Token);
    }

    private static async Task<string> RunEtcdAsync(TimeSpan duration)
    {
        using var etcd = await EtcdCluster.StartAsync();
        List<string> lines = [];
        foreach (var test in new[] { "put", "get" })
            foreach (var callers in Callers)
            {
                var perSecond = await etcd.MeasureAsync(test, callers, duration);
                lines.Add(FormattableString.Invariant($"etcd, {test};{callers};{perSecond}"));
            }

        return string.Join('\n', lines);
    }

    /// <summary>Builds the driver only now, so that no other build has to download RocksDB.</summary>
    private static async Task<string> BuildKommanderAsync(string directory)
    {
        var source = Path.Combine(directory, "bank.cs");
        File.Copy(Path.Combine(AppContext.BaseDirectory, "kommander", "bank.cs"), source);
        await Programs.Dotnet("build", source, "-c", "Release", "-o", Path.Combine(directory, "bin"), "--disable-build-servers")
            .WithWorkingDirectory(directory).RunAsync();
        return Path.Combine(directory, "bin", "bank.dll");
    }

    private static async Task MeasureAsync(string name, Func<Task> call, TimeSpan duration)
    {
        await CommitSample.CallAsync(call, callers: 64, RowWarmUp);
        foreach (var callers in Callers)
        {
            var sample = await CommitSample.MeasureAsync(call, callers, duration);
            Console.WriteLine(FormattableString.Invariant($"{name};{callers};{sample.PerSecond}"));
        }
    }
}

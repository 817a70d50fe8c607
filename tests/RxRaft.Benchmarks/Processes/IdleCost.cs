using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>The processor time and the memory of the key-value sample's processes while no client is connected.</summary>
internal static class IdleCost
{
    private const int Keys = 1_000_000, KeysPerWrite = 500;

    private static readonly Cli.Option<double?> SecsOption =
        CreateNumber<double>("--secs", "Duration of the measurement (30). .NET gets twice as long before, to optimize code.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("idle", "Processor time and memory of idle nodes.") { SecsOption }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var duration = TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 30);
        using var calm = new StoreCluster(1000);
        Console.WriteLine($"{"",-54}{"leader",8}{"followers",16}");
        using (var fast = new StoreCluster(150))
        {
            var loads = await Task.WhenAll(MeasureLoadAsync(calm, duration), MeasureLoadAsync(fast, duration));
            Report("% of a core, election timeout 1000-2000 ms (default)", loads[0]);
            Report("% of a core, election timeout 150-300 ms", loads[1]);
        }

        await ReportMemoryAsync("resident MB, empty", calm);
        var port = calm.GetPort(await calm.WaitForLeaderAsync());
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(KeysPerWrite))
        {
            var reply = await calm.Client.SendAsync(port, $"MSET {string.Join(' ', keys.Select(key => $"{key:D16} {key:D16}"))}", default);
            if (reply != "+OK") throw new IOException($"Unexpected reply to MSET: {reply}");
        }

        await ReportMemoryAsync("resident MB, a million keys and values of 16 bytes", calm);
    }

    private static async Task<List<double>> MeasureLoadAsync(StoreCluster cluster, TimeSpan duration)
    {
        cluster.StartNodes();
        await cluster.WaitForLeaderAsync();
        await Observable.Timer(2 * duration);
        var before = GetTimes();
        await Observable.Timer(duration);
        var after = GetTimes();
        return [.. (await GetLeaderFirstAsync(cluster)).Select(id => 100 * (after[id] - before[id]) / duration)];

        Dictionary<int, TimeSpan> GetTimes() =>
            ProcessCluster.NodeIds.ToDictionary(id => id, id => cluster.GetProcess(id).ProcessorTime);
    }

    private static async Task ReportMemoryAsync(string name, StoreCluster cluster)
    {
        var processes = (await GetLeaderFirstAsync(cluster)).Select(cluster.GetProcess).ToList();
        Report(name, processes.Select(process => process.ResidentBytes / 1e6));
    }

    private static async Task<IEnumerable<int>> GetLeaderFirstAsync(StoreCluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync();
        return ProcessCluster.NodeIds.OrderBy(id => id != leader);
    }

    private static void Report(string name, IEnumerable<double> values) =>
        Console.WriteLine($"{name,-54}{string.Concat(values.Select(value => FormattableString.Invariant($"{value,8:F2}")))}");
}

using System.Collections.Immutable;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using RxRaft.Client;
using static RxRaft.Benchmarks.CommandOptions;
using Texts = System.Collections.Immutable.ImmutableDictionary<int, string>;

namespace RxRaft.Benchmarks;

/// <summary>Overwrites a large state in three processes with a limited heap, and then kills and restarts them all.</summary>
internal static class MemoryLimit
{
    private const int Values = 5_200, ValueLength = 10_000, Callers = 16;

    private static readonly Cli.Option<int?> HeapOption = CreateNumber<int>("--heap", "The limit of each heap, in MiB (240).");
    private static readonly Cli.Option<int?> SecsOption = CreateNumber<int>("--secs", "Duration of the writes (600).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("heap", "A state of 52 MB in JSON, twice that in memory, with little room.") { HeapOption, SecsOption }
            .RunsAsync(input => RunAsync(input.GetValue(HeapOption) ?? 240, TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 600)));

    /// <summary>The command of a child process that is a node until its input closes.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var (id, directory) = (new Cli.Argument<int>("id"), new Cli.Argument<string>("directory"));
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command("heap-node") { Hidden = true, Arguments = { id, directory, addresses } }.RunsAsync(async input =>
        {
            using var host = await HostedCluster<Texts, Write, int>.StartHostAsync(
                new Store(), input.GetValue(id), input.GetRequiredValue(directory), input.GetRequiredValue(addresses));
            var node = HostedCluster<Texts, Write, int>.GetNode(host);
            while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is not null)
                Console.WriteLine(await node.ReadAsync(texts => texts.Count));
        });
    }

    private static async Task RunAsync(int heapMiB, TimeSpan duration)
    {
        var (directory, addresses) = (Directory.CreateTempSubdirectory("rxraft-heap-"), ServiceProcess.CreateAddresses());
        var nodes = StartNodes();
        try
        {
            await RequireValuesAsync(nodes, count: 0);
            await using var client = RemoteClient.Connect(new() { Cluster = new("service"), Addresses = addresses }, new Store());
            await Parallel.ForAsync(
                0, Values, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (key, _) => await WriteAsync(key));
            var (writes, _) = await CommitSample.CommitAsync(
                new CallTarget(() => WriteAsync(Random.Shared.Next(Values))), Callers, duration);
            await RequireValuesAsync(nodes, Values);
            Console.WriteLine($"{writes:N0} writes in {duration.TotalSeconds} s, with {heapMiB} MiB for each heap; "
                + $"at most {nodes.Max(node => node.ResidentBytes) >> 20} MiB resident at the end");

            var errors = nodes.Sum(CountErrors);
            foreach (var node in nodes) node.Dispose();
            var clock = Stopwatch.StartNew();
            await RequireValuesAsync(nodes = StartNodes(), Values);
            errors += nodes.Sum(CountErrors);
            Console.WriteLine($"All three read again {clock.Elapsed.TotalSeconds:0.0} s after a kill; {errors} errors in the logs");

            Task WriteAsync(int key) => client.ProposeAsync(new(key, new string((char)('a' + Random.Shared.Next(26)), ValueLength)));
        }
        finally
        {
            foreach (var node in nodes) node.Dispose();
            directory.Delete(recursive: true);
        }

        TestProcess[] StartNodes() =>
        [
            .. Enumerable.Range(1, 3).Select(id => ServiceProcess.Create(["heap-node", $"{id}", directory.FullName, .. addresses]))
                .Select(command => command.WithEnvironmentVariables(
                    command.EnvironmentVariables.ToImmutableDictionary().Add("DOTNET_GCHeapHardLimit", $"{(long)heapMiB << 20:x}")))
                .Select(command => ProcessCluster.StartServer(command)),
        ];
    }

    private static int CountErrors(TestProcess node) => node.GetLines().Count(line => line.StartsWith("fail:", StringComparison.Ordinal));

    private static async Task RequireValuesAsync(TestProcess[] nodes, int count)
    {
        foreach (var node in nodes)
        {
            node.SendLine("count");
            if (await node.ReadLineAsync() != $"{count}") throw new InvalidOperationException($"A node has failed:\n{node.GetText()}");
        }
    }

    private sealed record Write(int Key, string Value);

    private sealed class Store : JsonStateMachine<Texts, Write, int>
    {
        public override Texts InitialState => Texts.Empty;

        public override (Texts State, int Result) Apply(Texts texts, Write write, ApplyContext context) =>
            (texts.SetItem(write.Key, write.Value), texts.Count);
    }
}

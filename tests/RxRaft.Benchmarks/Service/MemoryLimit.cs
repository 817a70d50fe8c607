using System.Collections.Immutable;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Threading.Tasks;
using RxRaft.Client;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Overwrites a large state in three processes with a limited heap. Kills and restarts one halfway, and all at the end.</summary>
internal static class MemoryLimit
{
    private const int Values = 5_200, ValueLength = 10_000, Callers = 16;

    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(5);

    private static readonly Cli.Option<int?> HeapOption = CreateNumber<int>("--heap", "The limit of each heap, in MiB (240).");
    private static readonly Cli.Option<int?> SecsOption = CreateNumber<int>("--secs", "Duration of the writes (600).");
    private static readonly Cli.Option<bool> TextOption =
        CreateFlag("--text", "Values of 10,000 characters, which take 104 MB. No node is killed halfway: two such states do not fit.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("heap", "A state of 52 MB with little room.") { HeapOption, SecsOption, TextOption }.RunsAsync(input => RunAsync(
            input.GetValue(HeapOption) ?? 240, TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 600), input.GetValue(TextOption)));

    /// <summary>The command of a child process that is a node until its input closes.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var (id, directory) = (new Cli.Argument<int>("id"), new Cli.Argument<string>("directory"));
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command("heap-node") { Hidden = true, Arguments = { id, directory, addresses } }.RunsAsync(async input =>
        {
            using var host = await HostedCluster<ImmutableDictionary<int, Write>, Write, int>.StartHostAsync(
                new Store(), input.GetValue(id), input.GetRequiredValue(directory), input.GetRequiredValue(addresses));
            var node = HostedCluster<ImmutableDictionary<int, Write>, Write, int>.GetNode(host);
            while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is not null)
                Console.WriteLine(await node.ReadAsync(values => values.Count));
        });
    }

    private static async Task RunAsync(int heapMiB, TimeSpan duration, bool isText)
    {
        var (directory, addresses) = (Directory.CreateTempSubdirectory("rxraft-heap-"), ServiceProcess.CreateAddresses());
        var nodes = StartNodes();
        try
        {
            await RequireValuesAsync(nodes, count: 0);
            await using var client = RemoteClient.Connect(new() { Cluster = "service", Addresses = addresses }, new Store());
            await Parallel.ForAsync(
                0, Values, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (key, _) => await WriteAsync(key));
            var writing = CommitSample.CommitAsync(new CallTarget(() => WriteAsync(Random.Shared.Next(Values))), Callers, duration);

            var errors = 0;
            if (!isText)
            {
                // When it returns, it needs the leader's snapshot beside its own state.
                await LockComparison.PauseAsync(duration / 2);
                errors += CountErrors(nodes[0]);
                nodes[0].Dispose();
                await LockComparison.PauseAsync(Downtime);
                nodes[0] = StartNode(1);
            }

            var (writes, _) = await writing;
            await RequireValuesAsync(nodes, Values);
            Console.WriteLine($"{writes:N0} writes in {duration.TotalSeconds} s, with {heapMiB} MiB for each heap; "
                + $"at most {nodes.Max(node => node.ResidentBytes) >> 20} MiB resident at the end");

            errors += nodes.Sum(CountErrors);
            foreach (var node in nodes) node.Dispose();
            var clock = Stopwatch.StartNew();
            await RequireValuesAsync(nodes = StartNodes(), Values);
            errors += nodes.Sum(CountErrors);
            Console.WriteLine($"All three read again {clock.Elapsed.TotalSeconds:0.0} s after a kill; {errors} errors in the logs");

            Task WriteAsync(int key) => client.ProposeAsync(isText
                ? new(key, Bytes: default, Text: new((char)('a' + Random.Shared.Next(26)), ValueLength))
                : new(key, RandomNumberGenerator.GetBytes(ValueLength), Text: null));
        }
        finally
        {
            foreach (var node in nodes) node.Dispose();
            directory.Delete(recursive: true);
        }

        TestProcess[] StartNodes() => [.. Enumerable.Range(1, 3).Select(StartNode)];

        TestProcess StartNode(int id)
        {
            var command = ServiceProcess.Create(["heap-node", $"{id}", directory.FullName, .. addresses]);
            var variables = command.EnvironmentVariables.ToImmutableDictionary().Add("DOTNET_GCHeapHardLimit", $"{(long)heapMiB << 20:x}");
            return ProcessCluster.StartServer(command.WithEnvironmentVariables(variables));
        }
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

    private sealed record Write(int Key, ReadOnlyMemory<byte> Bytes, string? Text);

    private sealed class Store : JsonStateMachine<ImmutableDictionary<int, Write>, Write, int>
    {
        public override ImmutableDictionary<int, Write> InitialState => [];

        public override (ImmutableDictionary<int, Write> State, int Result) Apply(
            ImmutableDictionary<int, Write> values, Write write, ApplyContext context) => (values.SetItem(write.Key, write), values.Count);
    }
}

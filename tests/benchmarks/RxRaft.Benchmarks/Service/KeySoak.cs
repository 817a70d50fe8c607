using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Sends new idempotency keys at a fixed rate to three voters, which are processes with little memory.</summary>
internal sealed class KeySoak : ProcessCluster
{
    private const string ClusterName = "keys";

    /// <summary>After a stall, the callers catch up only this far. More would measure a burst instead of the rate.</summary>
    private const int MaxCalls = 8_000;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(20);
    private static readonly int[] Ids = [1, 2, 3];

    private static readonly Cli.Option<double?> Minutes = CreateNumber<double>("--minutes", "Duration (20).");
    private static readonly Cli.Option<int?> Rate = CreateNumber<int>("--rate", "New keys per second (5,000).");
    private static readonly Cli.Option<int?> Memory = CreateNumber<int>("--memory", "MiB of each voter, as in a container (512).");
    private static readonly Cli.Option<int?> FirstPort = CreateNumber<int>("--port", "The first of three ports (free ones).");

    private readonly ConcurrentDictionary<string, long> failures = new();
    private long applied, ended;

    public static Cli.Command CreateCommand() =>
        new Cli.Command("key-soak", "New idempotency keys at a fixed rate, at three voters with little memory.")
        {
            Minutes, Rate, Memory, FirstPort,
        }.RunsAsync(RunAsync);

    /// <summary>The command of a child process that is a voter until its input closes.</summary>
    public static Cli.Command CreateVoterCommand()
    {
        var (id, dataDirectory) = (new Cli.Argument<ulong>("id"), new Cli.Argument<string>("directory"));
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command("key-voter") { Hidden = true, Arguments = { id, dataDirectory, addresses } }.RunsAsync(input =>
            RunVoterAsync(input.GetRequiredValue(id), input.GetRequiredValue(dataDirectory), input.GetRequiredValue(addresses)));
    }

    private static async Task RunAsync(Cli.ParseResult input)
    {
        using var soak = new KeySoak();
        string[] addresses = [.. Ids.Select(id => $"127.0.0.1:{input.GetValue(FirstPort) + id - 1 ?? soak.GetPeerPort(id)}")];
        soak.StartVoters(addresses, memoryBytes: (long)(input.GetValue(Memory) ?? 512) << 20);
        await using var client = RaftClient.Connect(new() { Cluster = ClusterName, Addresses = addresses }, new Bank());
        var bank = client.GetClient<Accounts>();
        await bank.ProposeAsync(Deposit.Draw());
        await soak.SendAsync(bank, input.GetValue(Rate) ?? 5_000, TimeSpan.FromMinutes(input.GetValue(Minutes) ?? 20));
    }

    private static async Task RunVoterAsync(ulong id, string dataDirectory, string[] addresses)
    {
        var builder = ServiceProcess.CreateBuilder([]);
        builder.Services.AddRaft(options =>
        {
            (options.Cluster, options.Id, options.DataDirectory) = (ClusterName, id, dataDirectory);
            options.Listen = addresses[id - 1];
            foreach (var (index, address) in addresses.Index()) options.Peers[$"{index + 1}"] = address;
        }).AddStateMachine(new Bank()).ServeClients();
        using var host = builder.Build();
        await host.StartAsync();

        var inputClosed = Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        using var timer = new PeriodicTimer(ReportInterval);
        while (await Task.WhenAny(inputClosed, timer.WaitForNextTickAsync().AsTask()) != inputClosed)
            Console.Error.WriteLine(Describe((await host.Services.GetRequiredService<RaftOperations>().GetStatusAsync()).Node));
    }

    private static string Describe(NodeReport node)
    {
        using var process = Process.GetCurrentProcess();
        var heap = GC.GetGCMemoryInfo();
        return $"  S{node.Id} {node.Role}: resident {process.WorkingSet64 >> 20} MiB (peak {process.PeakWorkingSet64 >> 20}), "
            + $"heap {heap.HeapSizeBytes >> 20} of {heap.TotalAvailableMemoryBytes >> 20} MiB, snapshot {node.SnapshotBytes >> 20} MiB, "
            + $"oldest key {node.OldestKeySeconds.GetValueOrDefault("main"):0} s {string.Join(' ', node.Alarms)}";
    }

    /// <remarks>In a container, .NET limits its heap to three quarters of the memory. The report shows whether the rest suffices.</remarks>
    private void StartVoters(string[] addresses, long memoryBytes)
    {
        foreach (var id in Ids)
        {
            var voter = ServiceProcess.Create(["key-voter", $"{id}", Directory.CreateDirectory(GetPath(id)).FullName, .. addresses]);
            var environment = new Dictionary<string, string?>(voter.EnvironmentVariables)
            {
                ["DOTNET_GCHeapHardLimit"] = $"{memoryBytes / 4 * 3:x}",
            };
            Start(id, ServerCluster.PrintErrors(voter.WithEnvironmentVariables(environment)));
        }
    }

    private async Task SendAsync(IRaftClient<Accounts> bank, int rate, TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        var (sent, skipped, reportedAt, reported) = (0L, 0L, TimeSpan.Zero, 0L);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (await timer.WaitForNextTickAsync() && clock.Elapsed < duration)
        {
            var due = (long)(clock.Elapsed.TotalSeconds * rate) - sent - skipped;
            var count = Math.Min(due, MaxCalls - (sent - Interlocked.Read(ref ended)));
            for (var i = 0; i < count; i++) _ = ProposeAsync(bank);
            (sent, skipped) = (sent + count, skipped + due - count);
            if (clock.Elapsed - reportedAt < ReportInterval) continue;

            var (now, total) = (clock.Elapsed, Interlocked.Read(ref applied));
            var recentRate = (total - reported) / (now - reportedAt).TotalSeconds;
            Console.WriteLine($"{now.TotalSeconds:0} s: {recentRate:0} keys/s; {DescribeFailures()}");
            (reportedAt, reported) = (now, total);
        }

        await Waits.WaitUntil(() => Task.FromResult(Interlocked.Read(ref ended) == sent), TimeSpan.FromMinutes(1), "all calls have ended");
        Console.WriteLine($"{applied} keys, {applied / duration.TotalSeconds:0} a second; {skipped} not sent; {DescribeFailures()}");
    }

    private async Task ProposeAsync(IRaftClient<Accounts> bank)
    {
        try
        {
            await bank.ProposeAsync(Deposit.Draw(), $"{Guid.NewGuid()}");
            Interlocked.Increment(ref applied);
        }
        catch (RaftRequestException failure)
        {
            failures.AddOrUpdate($"{failure.Failure} {failure.Cause}", 1, (_, count) => count + 1);
        }
        finally
        {
            Interlocked.Increment(ref ended);
        }
    }

    private string DescribeFailures() =>
        failures.IsEmpty ? "no failures" : string.Join(", ", failures.Select(failure => $"{failure.Value} {failure.Key}"));
}

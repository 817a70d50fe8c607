// The example bank on Kommander, for the benchmark `service`: three nodes in one process, gRPC on loopback, RocksDB with fsync.
// Arguments: the seconds of a sample, and three free ports. It is built on demand, as a program of one file.
#:sdk Microsoft.NET.Sdk.Web
#:package Kommander@1.12.3
#:property PublishAot=false
#:property ServerGarbageCollection=false

using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Threading.Channels;
using Kommander;
using Kommander.Communication.Grpc;
using Kommander.Discovery;
using Kommander.Time;
using Kommander.WAL;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;

const int Partition = 1;
CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
var (seconds, ports) = (double.Parse(args[0]), args[1..].Select(int.Parse).ToArray());
var names = Enumerable.Range(0, 1_000).Select(number => $"account-{number}").ToArray();
var directory = Directory.CreateTempSubdirectory("kommander-");
using var stop = new CancellationTokenSource();

var nodes = await Task.WhenAll(ports.Select(StartNodeAsync));
await Task.WhenAll(nodes.Select(node => node.Raft.JoinCluster()));
var leader = await FindLeaderAsync();
var waiting = Channel.CreateUnbounded<(byte[] Command, TaskCompletionSource<bool> Success)>();
Task[] batchSenders = [SendBatchesAsync(), SendBatchesAsync()];        // one gathers commands while the other waits for its commit

await MeasureAsync(() => DepositAsync(leader), callers: 64, seconds: 15);      // until the code is compiled
await PrintAsync("Kommander, the bank", () => DepositAsync(leader));
await PrintAsync("Kommander, the bank in batches", DepositInBatchAsync);

waiting.Writer.Complete();
await Task.WhenAll(batchSenders);
foreach (var node in nodes) node.Raft.Dispose();
directory.Delete(recursive: true);

async Task<(RaftManager Raft, Bank Bank)> StartNodeAsync(int port)
{
    var configuration = new RaftConfiguration
    {
        NodeName = $"node{port}",
        NodeId = port,
        Host = "127.0.0.1",
        Port = port,
        InitialPartitions = 1,
        GrpcScheme = "http://",
        GrpcEnableAppendLogsCoalescing = true,      // as its guide advises for many writes
        BackfillThreshold = 100_000,                // with the default, the calls of 1,024 callers time out on a busy machine
        TimerInitialDelay = TimeSpan.FromMilliseconds(300),
    };
    var logger = NullLogger<IRaft>.Instance;
    var log = new RocksDbWAL(directory.FullName, configuration.NodeName, logger, syncWrites: true);
    var others = new StaticDiscovery([.. ports.Where(other => other != port).Select(other => new RaftNode($"127.0.0.1:{other}"))]);
    var raft = new RaftManager(configuration, others, log, new GrpcCommunication(), new HybridLogicalClock(), logger);
    var (bank, applied) = (new Bank(), Task.FromResult(true));
    raft.OnReplicationReceived += (_, entry) =>
    {
        if (entry.LogType == nameof(Deposit)) bank.Apply(entry.LogData!);
        return applied;
    };

    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders();
    builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http2));
    builder.Services.AddSingleton<IRaft>(raft).AddKommanderGrpc();
    var host = builder.Build();
    host.MapGrpcRaftRoutes();
    await host.StartAsync();
    return (raft, bank);
}

async Task<IRaft> FindLeaderAsync()
{
    using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
    while (true)
    {
        foreach (var (raft, _) in nodes)
            if (await raft.AmILeaderQuick(Partition) && await DepositAsync(raft)) return raft;
        await poll.WaitForNextTickAsync();
    }
}

byte[] DrawDeposit() => JsonSerializer.SerializeToUtf8Bytes(new Deposit(names[Random.Shared.Next(names.Length)], 1));

async Task<bool> DepositAsync(IRaft raft) =>
    (await raft.ReplicateLogs(Partition, nameof(Deposit), DrawDeposit(), cancellationToken: stop.Token)).Success;

// Kommander's guides advise a queue like this one for bursts.
Task<bool> DepositInBatchAsync()
{
    var success = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
    waiting.Writer.TryWrite((DrawDeposit(), success));
    return success.Task;
}

async Task SendBatchesAsync()
{
    while (await waiting.Reader.WaitToReadAsync())
    {
        List<(byte[] Command, TaskCompletionSource<bool> Success)> batch = [];
        while (waiting.Reader.TryRead(out var next)) batch.Add(next);
        if (batch.Count == 0) continue;

        var commands = batch.ConvertAll(item => item.Command);
        var result = await leader.ReplicateLogs(Partition, nameof(Deposit), commands, cancellationToken: stop.Token);
        foreach (var item in batch) item.Success.SetResult(result.Success);
    }
}

async Task PrintAsync(string name, Func<Task<bool>> deposit)
{
    await MeasureAsync(deposit, callers: 64, seconds: 4);
    foreach (var callers in new[] { 1, 64, 1_024 })
    {
        await MeasureAsync(deposit, callers, seconds / 4);
        var perSecond = await MeasureAsync(deposit, callers, seconds);
        Console.WriteLine(FormattableString.Invariant($"{name};{callers};{perSecond}"));
    }
}

async Task<double> MeasureAsync(Func<Task<bool>> deposit, int callers, double seconds)
{
    var clock = Stopwatch.StartNew();
    var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
    {
        var count = 0;
        while (clock.Elapsed.TotalSeconds < seconds)
            if (await deposit()) count++;
        return count;
    })));
    return counts.Sum() / clock.Elapsed.TotalSeconds;
}

internal sealed record Deposit(string Account, long Amount);

internal sealed class Bank
{
    private ImmutableDictionary<string, long> accounts = ImmutableDictionary<string, long>.Empty;

    public void Apply(byte[] command)
    {
        var deposit = JsonSerializer.Deserialize<Deposit>(command)!;
        accounts = accounts.SetItem(deposit.Account, accounts.GetValueOrDefault(deposit.Account) + deposit.Amount);
    }
}

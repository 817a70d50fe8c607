// The README's bank on Kommander, for the benchmark `service`: three nodes in one process, gRPC on loopback, RocksDB with fsync.
// Arguments: the seconds of a sample, and three free ports. It is built on demand, as a program of one file.
#:sdk Microsoft.NET.Sdk.Web
#:package Kommander@1.12.3
#:property PublishAot=false

using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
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
await MeasureAsync(callers: 64, seconds: 4);
foreach (var callers in new[] { 1, 64, 1_024 })
{
    await MeasureAsync(callers, seconds / 4);
    var (perSecond, bytes) = await MeasureAsync(callers, seconds);
    Console.WriteLine(FormattableString.Invariant($"Kommander, the bank;{callers};{perSecond};{bytes}"));
}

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

async Task<bool> DepositAsync(IRaft raft)
{
    var command = JsonSerializer.SerializeToUtf8Bytes(new Deposit(names[Random.Shared.Next(names.Length)], 1));
    return (await raft.ReplicateLogs(Partition, nameof(Deposit), command, cancellationToken: stop.Token)).Success;
}

async Task<(double PerSecond, long Bytes)> MeasureAsync(int callers, double seconds)
{
    var (allocated, clock) = (GC.GetTotalAllocatedBytes(precise: true), Stopwatch.StartNew());
    var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
    {
        var count = 0;
        while (clock.Elapsed.TotalSeconds < seconds)
            if (await DepositAsync(leader)) count++;
        return count;
    })));
    return (counts.Sum() / clock.Elapsed.TotalSeconds, (GC.GetTotalAllocatedBytes(precise: true) - allocated) / counts.Sum());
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

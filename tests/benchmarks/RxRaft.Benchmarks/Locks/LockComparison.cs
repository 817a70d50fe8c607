using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Medallion.Threading;
using StackExchange.Redis;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Compares RxRaft.DistributedLock with DistributedLock.Redis, through the same interface and in alternating turns.</summary>
internal static class LockComparison
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of samples (3).");
    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Duration of a sample (1).");
    private static readonly Cli.Option<double?> WarmUpOption = CreateNumber<double>("--warm-up", "Seconds of load before (45).");
    private static readonly Cli.Option<bool> QuickOption = CreateFlag("--quick", "Only the throughput.");
    private static readonly (int Callers, int Locks)[] Loads = [(1, 1), (64, 64), (8, 1)];

    public static Cli.Command CreateCommand() => new Cli.Command("locks", "Compares the locks with those on Redis.")
    {
        RepsOption, SecsOption, WarmUpOption, QuickOption,
    }.RunsAsync(RunAsync);

    /// <summary>The command of a child process that holds a lock until it is killed.</summary>
    public static Cli.Command CreateHolderCommand()
    {
        var connection = new Cli.Argument<string[]>("connection");
        return new Cli.Command("lock-holder") { Hidden = true, Arguments = { connection } }
            .RunsAsync(input => HoldAsync(input.GetRequiredValue(connection)));
    }

    public static async Task PauseAsync(TimeSpan duration) => await Observable.Timer(duration);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        await CompareAsync(
            input.GetValue(RepsOption) ?? 3, input.GetValue(SecsOption) ?? 1, input.GetValue(WarmUpOption) ?? 45,
            input.GetValue(QuickOption));
    }

    private static async Task CompareAsync(int repetitions, double seconds, double warmUpSeconds, bool isQuick)
    {
        using LockServers raft = new("RxRaft, 3 voters, fsync", isRedis: false, 3), redLock = new("3 Redis, fsync", isRedis: true, 3),
            redis = new("1 Redis, no fsync", isRedis: true, 1);
        LockServers[] all = [raft, redLock, redis];
        foreach (var servers in all) servers.Start();
        var providers = all.ToDictionary(servers => servers, servers => LockServers.Connect(servers.Connection));
        foreach (var (servers, provider) in providers)
        {
            // Until the code is compiled. With RxRaft, four processes do that on the same cores; with Redis, only this one.
            await AwaitServiceAsync(provider);
            foreach (var (callers, locks) in Loads)
                await MeasureThroughputAsync(provider, callers, locks, warmUpSeconds / Loads.Length / (servers == raft ? 1 : 4));
        }

        Console.WriteLine($"| | {string.Join(" | ", all.Select(servers => servers.Name))} |\n|---|---|---|---|");
        foreach (var (callers, locks) in Loads)
        {
            var runs = await AlternateAsync(servers => MeasureThroughputAsync(providers[servers], callers, locks, seconds));
            Print($"acquired and released per second; callers: {callers}, locks: {locks}", runs, turns => turns.Sum() / seconds);
            if (locks < callers) Print("of these, by the caller with the fewest", runs, turns => turns.Min() / seconds);
        }

        if (isQuick) return;

        // These only wait, so they can run at the same time.
        var freed = await Task.WhenAll(all.Select(async servers =>
        {
            List<double> times = [];
            while (times.Count < repetitions) times.Add(await KillHolderAsync(servers, providers[servers]));
            return times;
        }));
        Print("holder killed: ms until a waiter has its lock", freed, time => time);

        var failures = await AlternateAsync(servers => KillServerAsync(servers, providers[servers]));
        Print("leader or server killed: ms until a free lock is acquired", failures, failure => failure.Milliseconds);
        Console.WriteLine("| and runs in which a lock that was held got a second holder | "
            + $"{string.Join(" | ", failures.Select(runs => $"{runs.Count(run => run.HasTwoHolders)} of {runs.Count}"))} |");

        async Task<List<T>[]> AlternateAsync<T>(Func<LockServers, Task<T>> measure)
        {
            var results = all.Select(_ => new List<T>()).ToArray();
            for (var turn = 0; turn < repetitions * all.Length; turn++)
                results[turn % all.Length].Add(await measure(all[turn % all.Length]));
            return results;
        }
    }

    private static void Print<T>(string title, List<T>[] results, Func<T, double> getValue) => Console.WriteLine(
        $"| {title} | {string.Join(" | ", results.Select(runs => $"{runs.Median(getValue):N0}"))} |");

    /// <returns>How often each caller has held its lock.</returns>
    private static Task<int[]> MeasureThroughputAsync(IDistributedLockProvider provider, int callers, int locks, double seconds)
    {
        var clock = Stopwatch.StartNew();
        return Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            for (var (turns, shared) = (0, provider.CreateLock($"lock-{caller % locks}")); ; turns++)
            {
                await (await shared.AcquireAsync(MaxWait)).DisposeAsync();
                if (clock.Elapsed.TotalSeconds > seconds) return turns;
            }
        }));
    }

    private static async Task HoldAsync(string[] connection)
    {
        await using var handle = await LockServers.Connect(connection).AcquireLockAsync("killed", MaxWait);
        Console.WriteLine("held");
        await Console.In.ReadToEndAsync();
    }

    private static async Task<double> KillHolderAsync(LockServers servers, IDistributedLockProvider provider)
    {
        using var holder = new TestProcess(ServerCluster.PrintErrors(ServiceProcess.Create(["lock-holder", .. servers.Connection])));
        _ = await holder.ReadLineAsync() ?? throw new InvalidOperationException("The holder has failed");
        var waiter = provider.AcquireLockAsync("killed", MaxWait);
        await PauseAsync(LockServers.Expiry / 3 * Random.Shared.NextDouble());      // anywhere between two renewals
        var clock = Stopwatch.StartNew();
        holder.Kill();
        await using (await waiter) return clock.Elapsed.TotalMilliseconds;
    }

    /// <remarks>A single server is started again at once, one of three only after the measurement.</remarks>
    private static async Task<(double Milliseconds, bool HasTwoHolders)> KillServerAsync(
        LockServers servers, IDistributedLockProvider provider)
    {
        var (victim, name) = (await servers.FindLeaderAsync(), $"{Guid.NewGuid()}");
        var held = await provider.AcquireLockAsync(name, MaxWait);
        var (lost, clock) = (held.HandleLostToken, Stopwatch.StartNew());
        servers.Kill(victim);
        if (servers.Count == 1) servers.Start();
        await AwaitServiceAsync(provider);
        var time = clock.Elapsed.TotalMilliseconds;

        servers.Start();
        await PauseAsync(TimeSpan.FromSeconds(0.1));
        var second = await provider.TryAcquireLockAsync(name);
        var hasTwoHolders = second is not null && !lost.IsCancellationRequested;
        foreach (var handle in new[] { held, second }) await (handle?.DisposeAsync() ?? default);
        await PauseAsync(TimeSpan.FromSeconds(servers.Count == 1 ? 0.1 : 3));       // until the server takes part again
        return (time, hasTwoHolders);
    }

    /// <summary>Tries a new lock every 10 ms until one is acquired, so that an attempt that hangs does not count.</summary>
    private static async Task AwaitServiceAsync(IDistributedLockProvider provider)
    {
        using var done = new CancellationTokenSource();
        var handle = await Observable.Timer(TimeSpan.Zero, TimeSpan.FromMilliseconds(10))
            .SelectMany(_ => Observable.FromAsync(() => provider.TryAcquireLockAsync($"{Guid.NewGuid()}", default, done.Token).AsTask())
                .Catch((Exception failure) => failure is RedisException or AggregateException or TimeoutException or RaftRequestException
                    ? Observable.Empty<IDistributedSynchronizationHandle?>()
                    : Observable.Throw<IDistributedSynchronizationHandle?>(failure)))
            .FirstAsync(acquired => acquired is not null).Timeout(MaxWait);
        done.Cancel();
        _ = handle!.DisposeAsync().AsTask();
    }
}

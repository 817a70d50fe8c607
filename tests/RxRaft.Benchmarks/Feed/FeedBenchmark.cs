using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using static System.FormattableString;
using static RxRaft.Benchmarks.CommandOptions;
using Item = RxRaft.FeedItem<long, System.ReadOnlyMemory<byte>, long>;

namespace RxRaft.Benchmarks;

/// <summary>What a local subscriber of the feed costs, the feed against etcd's watch, and how late timers fire. All with files.</summary>
internal static class FeedBenchmark
{
    private const int Subscriptions = 1_000;
    private const int Connections = 8;
    private const int Writers = 64;
    private const int FanOutCommands = 2_000;

    /// <summary>Until the JIT has finished. etcd is compiled, and gets only the last of these rounds.</summary>
    private const int WarmUpRounds = 8;

    /// <summary>As long as the key and the value of etcd's commands.</summary>
    private static readonly ReadOnlyMemory<byte> Command = new byte[16 + 64];

    private static readonly Cli.Option<int?> RoundsOption = CreateNumber<int>("--reps", "Number of samples against etcd (5).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Without etcd.");
    private static readonly Cli.Option<string> PartOption =
        CreateText("--only", "One part: local, remote or timers.").AcceptOnlyFromAmong("local", "remote", "timers");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("feed", "The feed, compared with etcd's watch, and the delay of timers.")
        {
            RoundsOption, OursOption, PartOption,
        }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        bool Includes(string part) => input.GetValue(PartOption) is not { } only || only == part;

        if (Includes("local") || Includes("remote"))
        {
            await using var cluster = (RxRaftCluster)await RxRaftCluster.StartAsync(StorageKind.Disk);
            await CountCommitsAsync(cluster, 1_024, TimeSpan.FromSeconds(5), isObserved: true);        // until the JIT has finished
            foreach (var callers in Includes("local") ? (int[])[64, 1_024] : []) await CompareLocalAsync(cluster, callers);
            if (Includes("remote"))
                await CompareRemoteAsync(cluster, input.GetValue(RoundsOption) ?? 5, withEtcd: !input.GetValue(OursOption));
        }

        if (Includes("timers")) await TimerDelay.MeasureAsync();
    }

    private static async Task CompareLocalAsync(RxRaftCluster cluster, int callers)
    {
        const int Pairs = 21;
        var duration = TimeSpan.FromSeconds(0.4);
        var samples = new List<(double Without, double With)>();
        for (var pair = 0; pair < Pairs; pair++)
        {
            var isObservedFirst = pair % 2 == 0;
            var first = await CountCommitsAsync(cluster, callers, duration, isObservedFirst);
            var second = await CountCommitsAsync(cluster, callers, duration, !isObservedFirst);
            samples.Add(isObservedFirst ? (second, first) : (first, second));
        }

        var (rate, ratio) = (samples.Median(pair => pair.Without), samples.Median(pair => pair.With / pair.Without));
        Console.WriteLine(Invariant($"{callers:N0} callers: {rate:N0} commits per second; with a local subscriber {ratio:F2} of that"));
    }

    /// <returns>Commits per second, until the subscriber has got them all.</returns>
    private static async Task<double> CountCommitsAsync(RxRaftCluster cluster, int callers, TimeSpan duration, bool isObserved)
    {
        GC.Collect();
        var subscriber = new Subscriber();
        using var subscription = isObserved ? cluster.Leader.Changes(allowReset: false).Subscribe(subscriber) : Disposable.Empty;
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
        {
            var count = 0;
            for (; watch.Elapsed < duration; count++) await cluster.Leader.ProposeAsync(Command);
            return count;
        })));
        if (isObserved) await subscriber.WaitFor(counts.Sum());
        return counts.Sum() / watch.Elapsed.TotalSeconds;
    }

    private static async Task CompareRemoteAsync(RxRaftCluster cluster, int rounds, bool withEtcd)
    {
        using var etcd = withEtcd ? await EtcdCluster.StartAsync() : null;
        var clients = Enumerable.Range(0, Connections).Select(_ => cluster.ConnectClient()).ToList();
        var samples = new List<(double Ours, double Etcd)>();
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            var subscribers = Enumerable.Range(0, Subscriptions).Select(_ => new Subscriber()).ToList();
            using var subscriptions = new CompositeDisposable(
                subscribers.Select((subscriber, i) => clients[i % Connections].Changes(allowReset: false).Subscribe(subscriber)));
            await Task.WhenAll(subscribers.Select(subscriber => subscriber.Started));

            var (watch, next) = (Stopwatch.StartNew(), 0);
            await Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
            {
                while (Interlocked.Increment(ref next) <= FanOutCommands) await clients[writer % Connections].ProposeAsync(Command);
            }));
            await Task.WhenAll(subscribers.Select(subscriber => subscriber.WaitFor(FanOutCommands)));
            var ours = (double)Subscriptions * FanOutCommands / watch.Elapsed.TotalSeconds;
            subscriptions.Dispose();

            var theirs = etcd is null || round < -1 ? double.NaN : await etcd.MeasureWatchAsync(Subscriptions, Writers, FanOutCommands);
            if (round >= 0) samples.Add((ours, theirs));
        }

        foreach (var client in clients) await client.DisposeAsync();
        var rate = samples.Median(s => s.Ours);
        Console.Write(Invariant($"{Subscriptions:N0} remote subscriptions: {rate:N0} deliveries per second"));
        Console.WriteLine(withEtcd
            ? Invariant($"; etcd {samples.Median(s => s.Etcd):N0}; ratio {samples.Median(s => s.Ours / s.Etcd):F1}")
            : "");
    }

    /// <summary>Counts the commands of a feed, and checks that none is missing: the result of each one is its number.</summary>
    private sealed class Subscriber : IObserver<Item>
    {
        private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource complete = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long first;
        private long count;
        private long expectedCount = long.MaxValue;

        public Task Started => started.Task;

        public Task WaitFor(long commands)
        {
            Interlocked.Exchange(ref expectedCount, commands);
            return Interlocked.Read(ref count) >= commands && !complete.Task.IsFaulted ? Task.CompletedTask : complete.Task;
        }

        public void OnNext(Item value)
        {
            if (value is Item.Reset reset) first = reset.State;
            else if (value is not Item.Applied applied) started.TrySetResult();
            else if (applied.Result != first + Interlocked.Increment(ref count)) OnError(new InvalidOperationException("A gap"));
            else if (count >= Volatile.Read(ref expectedCount)) complete.TrySetResult();
        }

        public void OnError(Exception error)
        {
            started.TrySetException(error);
            complete.TrySetException(error);
        }

        public void OnCompleted() => OnError(new InvalidOperationException("The feed has ended"));
    }
}

using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;
using Item = RxRaft.FeedItem<long>;

namespace RxRaft.Benchmarks;

/// <summary>Many remote subscribers of the feed, against etcd's watch.</summary>
internal static class FeedBenchmark
{
    private const int Subscriptions = 1_000;
    private const int Connections = 8;
    private const int Writers = 64;
    private const int FanOutCommands = 2_000;

    /// <summary>Until the JIT has finished. etcd is compiled, and gets only the last of these rounds.</summary>
    private const int WarmUpRounds = 16;

    /// <summary>As long as the key and the value of etcd's commands.</summary>
    private static readonly Count Command = new(new byte[16 + 64]);

    private static readonly Cli.Option<int?> RoundsOption = CreateNumber<int>("--reps", "Number of samples against etcd (5).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Without etcd.");

    public static Cli.Command CreateCommand() => new Cli.Command("feed", "The feed, against etcd's watch.") { RoundsOption, OursOption }
        .RunsAsync(input => CompareAsync(input.GetValue(RoundsOption) ?? 5, withEtcd: !input.GetValue(OursOption)));

    private static async Task CompareAsync(int rounds, bool withEtcd)
    {
        await using var cluster = new HostedCluster<long>(new CountingStateMachine());
        await cluster.StartAll();
        using var etcd = withEtcd ? await EtcdCluster.StartAsync() : null;
        var connections = Enumerable.Range(0, Connections).Select(_ => cluster.Connect()).ToList();
        var clients = connections.ConvertAll(connection => connection.GetClient<long>());
        var samples = new List<(double Ours, double Etcd)>();
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            var subscribers = Enumerable.Range(0, Subscriptions).Select(_ => new Subscriber()).ToList();
            using var subscriptions = new CompositeDisposable(
                subscribers.Select((subscriber, i) => clients[i % Connections].ObserveFeed(allowReset: false).Subscribe(subscriber)));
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

        foreach (var connection in connections) await connection.DisposeAsync();
        Console.WriteLine(Markdown.FormatTable(
            ["", "RxRaft", "etcd"],
            [["deliveries per second", $"{samples.Median(pair => pair.Ours):N0}", $"{samples.Median(pair => pair.Etcd):N0}"]]));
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
            else if ((long)applied.Result! != first + Interlocked.Increment(ref count)) OnError(new InvalidOperationException("A gap"));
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

using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static System.FormattableString;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Compares one ordered stream (<c>ProposeTo</c>) with 1,024 independent callers, in turns on the same cluster.</summary>
internal static class StreamThroughput
{
    private const int Callers = 1_024;

    private static readonly ReadOnlyMemory<byte> Command = new byte[64];
    private static readonly Cli.Option<double?> SecondsOption = CreateNumber<double>("--secs", "Duration of a sample (0.5).");
    private static readonly Cli.Option<int?> RoundsOption = CreateNumber<int>("--reps", "Number of samples (7).");

    /// <summary>Commits commands until a condition is false, and returns their number.</summary>
    private delegate Task<long> Load(Func<bool> isRunning);

    public static Cli.Command CreateCommand() =>
        new Cli.Command("stream", "Commands in order against independent callers.") { SecondsOption, RoundsOption }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var (duration, rounds) = (TimeSpan.FromSeconds(input.GetValue(SecondsOption) ?? 0.5), input.GetValue(RoundsOption) ?? 7);
        var warmUpRounds = (int)Math.Ceiling(TimeSpan.FromSeconds(5) / duration);       // at first, until the JIT has finished
        using var neverCancelled = new CancellationTokenSource();
        Console.WriteLine(Invariant($"Commits per second of {Callers} callers, and the median ratio to them in {rounds} rounds"));
        Console.WriteLine($"{"",18}{"callers",10}{"with a token",14}{"IAsyncEnumerable",18}{"IObservable",13}");
        foreach (var storage in Enum.GetValues<StorageKind>())
        {
            await using var cluster = (RxRaftCluster)await RxRaftCluster.StartAsync(storage);
            await using var client = cluster.ConnectClient();
            foreach (var (name, node) in new[] { ("leader", cluster.Leader), ("follower", cluster.Follower) })
                await CompareAsync(
                    $"{storage}, {name}", token => node.ProposeAsync(Command, token), c => c.ProposeTo(node), c => c.ProposeTo(node));
            await CompareAsync(
                $"{storage}, remote", token => client.ProposeAsync(Command, token), c => c.ProposeTo(client), c => c.ProposeTo(client));
        }

        async Task CompareAsync(
            string title, Func<CancellationToken, Task> call,
            Func<IAsyncEnumerable<ReadOnlyMemory<byte>>, IAsyncEnumerable<long>> pull,
            Func<IObservable<ReadOnlyMemory<byte>>, IObservable<long>> push)
        {
            Load[] loads =
            [
                isRunning => RunCallersAsync(() => call(CancellationToken.None), isRunning),
                isRunning => RunCallersAsync(() => call(neverCancelled.Token), isRunning),
                isRunning => pull(GenerateCommands(isRunning).ToAsyncEnumerable()).LongCountAsync().AsTask(),
                async isRunning => await push(PushCommands(isRunning)).LongCount(),
            ];
            var samples = new List<double[]>();
            for (var round = -warmUpRounds; round < rounds; round++)
            {
                var rates = new double[loads.Length];
                for (var i = 0; i < loads.Length; i++) rates[i] = await MeasureAsync(loads[i], duration);
                if (round >= 0) samples.Add(rates);
            }

            warmUpRounds = 1;
            double GetRatio(int load) => samples.Median(rates => rates[load] / rates[0]);
            Console.WriteLine(Invariant(
                $"{title,-18}{samples.Median(rates => rates[0]),10:N0}{GetRatio(1),14:F2}{GetRatio(2),18:F2}{GetRatio(3),13:F2}"));
        }
    }

    private static async Task<double> MeasureAsync(Load load, TimeSpan duration)
    {
        GC.Collect();
        using var end = new CancellationTokenSource(duration);
        var watch = Stopwatch.StartNew();
        var count = await Task.Run(() => load(() => !end.IsCancellationRequested));
        return count / watch.Elapsed.TotalSeconds;
    }

    private static async Task<long> RunCallersAsync(Func<Task> call, Func<bool> isRunning)
    {
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var count = 0L;
            for (; isRunning(); count++) await call();
            return count;
        }));
        return counts.Sum();
    }

    /// <remarks>Not <c>ToObservable()</c>, which schedules each value, and so adds work of its own.</remarks>
    private static IObservable<ReadOnlyMemory<byte>> PushCommands(Func<bool> isRunning) =>
        Observable.Create<ReadOnlyMemory<byte>>(observer =>
        {
            while (isRunning()) observer.OnNext(Command);
            observer.OnCompleted();
            return Disposable.Empty;
        });

    private static IEnumerable<ReadOnlyMemory<byte>> GenerateCommands(Func<bool> isRunning)
    {
        while (isRunning()) yield return Command;
    }
}

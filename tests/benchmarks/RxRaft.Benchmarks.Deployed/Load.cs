using System.Diagnostics;
using System.Globalization;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Writes at a fixed rate, whether or not answers have come. So a stall counts for every write that it delays.</summary>
/// <param name="Rate">Writes per second; 0 for an idle cluster.</param>
/// <param name="Bytes">The length of each value.</param>
/// <param name="NewSubscribers">They connect before the load, and stay for later ones.</param>
internal sealed record Load(string Name, int Rate, int Bytes, int Seconds, int NewSubscribers)
{
    private int Keys => Bytes > 1_000 ? 100 : 1_000;

    public static Load Parse(string text)
    {
        return text.Split(':') is [var name, var rate, var bytes, var seconds, .. { Length: <= 1 } subscribers]
            ? new(name, ParseNumber(rate), ParseNumber(bytes), ParseNumber(seconds), subscribers.Sum(ParseNumber))
            : throw new FormatException($"A load is NAME:RATE:BYTES:SECONDS[:SUBSCRIBERS], not '{text}'");

        static int ParseNumber(string number) => int.Parse(number, CultureInfo.InvariantCulture);
    }

    public async Task<CostSample> MeasureAsync(Deployment deployment)
    {
        if (NewSubscribers > 0) await deployment.AddSubscribersAsync(NewSubscribers);

        var before = deployment.ReadTotals();
        var writes = await Task.Factory.StartNew(() => Offer(deployment), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var latencies = (await Task.WhenAll(writes)).Order().DefaultIfEmpty().ToArray();
        var after = deployment.ReadTotals();
        return after with
        {
            Name = Name,
            Seconds = Seconds,
            P50 = latencies[(latencies.Length - 1) / 2],
            P99 = latencies[(int)(0.99 * (latencies.Length - 1))],
            ProcessorMs = after.ProcessorMs - before.ProcessorMs,
            WrittenBytes = after.WrittenBytes - before.WrittenBytes,
        };
    }

    /// <returns>The latency of each write, in milliseconds.</returns>
    private List<Task<double>> Offer(Deployment deployment)
    {
        var value = Random.Shared.GetHexString(Bytes);
        var writes = new List<Task<double>>();
        var clock = Stopwatch.StartNew();
        while (writes.Count < Rate * Seconds)
        {
            var due = TimeSpan.FromSeconds(writes.Count) / Rate;
            WaitUntil(due);
            writes.Add(WriteAsync(due));
        }

        WaitUntil(TimeSpan.FromSeconds(Seconds));
        return writes;

        void WaitUntil(TimeSpan time)
        {
            while (time - clock.Elapsed is { Ticks: > 0 } left) Libc.Wait(left);
        }

        async Task<double> WriteAsync(TimeSpan due)
        {
            await deployment.WriteAsync(new($"key-{Random.Shared.Next(Keys)}", value));
            return (clock.Elapsed - due).TotalMilliseconds;
        }
    }
}

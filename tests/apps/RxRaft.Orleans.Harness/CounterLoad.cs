using System.Collections.Concurrent;
using System.Diagnostics;
using Counters;

namespace RxRaft.Orleans.Harness;

/// <summary>Increments counters of the sample, each five times a second, and records the calls that succeed.</summary>
internal sealed class CounterLoad : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    private readonly bool isSequential;
    private readonly CancellationTokenSource stop = new();
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly Task running;

    /// <param name="isSequential">Whether a call waits for the one before. A lost call then stops its counter until the timeout.</param>
    public CounterLoad(IGrainFactory grains, int counters, bool isSequential)
    {
        this.isSequential = isSequential;
        Increments = [.. Enumerable.Range(0, counters).Select(_ => new ConcurrentQueue<Increment>())];
        running = Task.WhenAll(Increments.Select(record => RunAsync(grains.GetGrain<ICounter>($"{Guid.NewGuid()}"), record)));
    }

    /// <summary>For each counter, in the order of the answers.</summary>
    public IReadOnlyList<ConcurrentQueue<Increment>> Increments { get; }

    public TimeSpan Now => clock.Elapsed;

    /// <summary>Waits until each counter has answered a call that begins from now on.</summary>
    public Task WaitForAllAsync()
    {
        var start = Now;
        return Wait.UntilAsync(() => Task.FromResult(Increments.All(calls => calls.Any(call => call.Start > start))));
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running;
        stop.Dispose();
    }

    private async Task RunAsync(ICounter counter, ConcurrentQueue<Increment> record)
    {
        using var timer = new PeriodicTimer(Period);
        while (await timer.WaitForNextTickAsync() && !stop.IsCancellationRequested)
        {
            var call = CallAsync(counter, record);
            if (isSequential) await call;
        }
    }

    /// <summary>Orleans has many types of exceptions for a silo that dies. Only the calls that succeed matter here.</summary>
    private async Task CallAsync(ICounter counter, ConcurrentQueue<Increment> record)
    {
        var (start, call) = (Now, counter.IncrementAsync());
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.IsCompletedSuccessfully && await call is var (value, silo)) record.Enqueue(new(start, Now, value, silo));
    }
}

internal sealed record Increment(TimeSpan Start, TimeSpan End, long Value, string Silo);

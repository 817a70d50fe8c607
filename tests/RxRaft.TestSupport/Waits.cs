using System.Diagnostics;
using System.Reactive.Concurrency;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.TestSupport;

/// <summary>Waits in real time.</summary>
public static class Waits
{
    /// <summary>The maximum time to wait for something that must happen.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Where a test continues after an event of a node. On the node's own thread, a wait for the node to stop would deadlock.
    /// </summary>
    public static readonly IScheduler ContinuationScheduler = TaskPoolScheduler.Default;

    private const double MinPollMilliseconds = 5, MaxPollMilliseconds = 100;

    /// <inheritdoc cref="WaitUntil(Func{Task{bool}}, TimeSpan?, string)"/>
    public static Task WaitUntil(
        Func<bool> condition, TimeSpan? limit = null, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        WaitUntil(() => Task.FromResult(condition()), limit, description);

    /// <summary>Polls a condition until it is true.</summary>
    /// <param name="limit">Default: <see cref="MaxWait"/>.</param>
    /// <exception cref="TimeoutException">It is still false after the limit.</exception>
    public static async Task WaitUntil(
        Func<Task<bool>> condition, TimeSpan? limit = null, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(MinPollMilliseconds));
        while (!await condition())
        {
            if (clock.Elapsed > (limit ?? MaxWait)) throw new TimeoutException($"Not within {limit ?? MaxWait}: {description}");

            // It polls often at first, and less often later, to leave the processor to the nodes.
            timer.Period = TimeSpan.FromMilliseconds(Math.Clamp(clock.ElapsedMilliseconds / 20, MinPollMilliseconds, MaxPollMilliseconds));
            await timer.WaitForNextTickAsync();
        }
    }
}

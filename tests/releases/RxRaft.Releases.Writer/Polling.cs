using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace RxRaft.Releases.Writer;

/// <summary>Waits in real time. RxRaft.TestSupport does that too, but cannot be built against the packages of a release.</summary>
internal static class Polling
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <exception cref="TimeoutException">The condition is still false after a minute.</exception>
    public static async Task WaitUntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await condition())
        {
            if (clock.Elapsed > MaxWait) throw new TimeoutException($"Not within {MaxWait}: {description}");

            await timer.WaitForNextTickAsync();
        }
    }
}

using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting.Simulation;

/// <summary>Waits in many ways, and notes the end of each wait. RxRaft.Verification.RuntimeAsync compiles this file, too.</summary>
/// <param name="time">The clock of its process.</param>
/// <param name="propose">Sends a command to the cluster.</param>
/// <param name="note">Adds a line to the trace.</param>
/// <param name="throwsToCaller">Whether the exception of an <c>await</c> also leaves its method, to be caught by the caller.</param>
internal sealed class AwaitingService(TimeProvider time, Func<Task<int>> propose, Action<string> note, bool throwsToCaller)
    : BackgroundService
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(5 * Second, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await Task.WhenAll(ProposeAsync(), ReadChannelAsync());
            note("both have ended");
            await LeaveContextAsync();
            note("back in the context");
            await Task.Yield();
            note($"slept {await SleepAsync()}");
            await TimeOutAsync();
        }
    }

    private async Task ProposeAsync()
    {
        try
        {
            note($"applied {await propose()}");
        }
        catch (Exception failure)
        {
            note($"failed with {failure.GetType().Name}");
        }
    }

    private async Task ReadChannelAsync()
    {
        var channel = Channel.CreateUnbounded<int>();
        await using var timer = time.CreateTimer(_ => channel.Writer.TryWrite(1), state: null, Second / 10, Timeout.InfiniteTimeSpan);
        note($"read {await channel.Reader.ReadAsync()}");
    }

    private async Task LeaveContextAsync()
    {
        await SleepAsync().ConfigureAwait(false);
        note("without the context");
        await Task.Run(async () => note($"slept {await SleepAsync()} in the pool")).ConfigureAwait(false);
    }

    private async ValueTask<TimeSpan> SleepAsync()
    {
        var start = time.GetTimestamp();
        await Task.Delay(Second / 5, time);
        return time.GetElapsedTime(start);
    }

    private async Task TimeOutAsync()
    {
        using var timeout = new CancellationTokenSource(Second / 10, time);
        try
        {
            if (throwsToCaller) await WaitForCancellationAsync(timeout.Token);
            else await Task.Delay(Second, time, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            note("timed out");
        }
    }

    private async Task WaitForCancellationAsync(CancellationToken token)
    {
        await Task.Delay(Second, time, token);
        note("not cancelled");
    }
}

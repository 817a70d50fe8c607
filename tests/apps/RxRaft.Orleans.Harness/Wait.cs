using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace RxRaft.Orleans.Harness;

/// <summary>Waits in real time. Orleans fails calls while its membership changes, so such failures are repeated.</summary>
internal static class Wait
{
    /// <summary>Long, because a busy computer may slow a process down very much.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    public static async Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        Exception? last = null;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Limit; await timer.WaitForNextTickAsync())
        {
            try
            {
                if (await condition()) return;
            }
            catch (Exception failure) when (failure is not IOException)        // a silo process has ended
            {
                last = failure;
            }
        }

        throw new TimeoutException($"This never became true: {text}", last);
    }

    public static Task ForSuccessAsync(Func<Task> call, [CallerArgumentExpression(nameof(call))] string text = "") => UntilAsync(async () =>
    {
        await call();
        return true;
    }, text);
}

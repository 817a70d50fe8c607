using System.Runtime.CompilerServices;

namespace RxRaft.Orleans.Harness;

/// <summary>Waits in real time. Orleans fails calls while its membership changes, so such failures are repeated.</summary>
internal static class Wait
{
    /// <summary>Long, because a busy computer may slow a process down very much.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    public static async Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        Exception? last = null;
        try
        {
            await Waits.WaitUntil(TryAsync, Limit, text);
        }
        catch (TimeoutException failure) when (last is not null)
        {
            throw new TimeoutException(failure.Message, last);
        }

        async Task<bool> TryAsync()
        {
            try
            {
                return await condition();
            }
            catch (Exception failure) when (failure is not IOException)        // a silo process has ended
            {
                last = failure;
                return false;
            }
        }
    }

    public static Task ForSuccessAsync(Func<Task> call, [CallerArgumentExpression(nameof(call))] string text = "") => UntilAsync(async () =>
    {
        await call();
        return true;
    }, text);
}

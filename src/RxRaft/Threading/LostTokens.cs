using System.Threading;

namespace RxRaft;

/// <summary>Cancels the tokens of lost leases, whose callbacks are code of the application.</summary>
/// <remarks>
/// A blocked thread pool is a common cause of a loss. Callbacks, and so linked tokens, would then wait there while another process gets
/// the lease (.NET 10: findings/dotnet-cancelasync-delays-linked-tokens.sh). The thread of the timers cannot run them either, because
/// one that blocks would delay other timers.
/// </remarks>
internal static class LostTokens
{
    /// <summary>Less than the margin of the shortest lease, with the default drift bound.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs the callbacks on a new thread, and those that it does not reach in time on the thread pool.</summary>
    /// <remarks>All tokens are cancelled when this returns.</remarks>
    public static void Cancel(CancellationTokenSource[] sources)
    {
        if (sources is not [var first, ..]) return;

        var thread = new Thread(() => System.Array.ForEach(sources, CancelAndIgnoreFailures))
        {
            IsBackground = true,
            Name = "raft lost leases",
        };
        try
        {
            thread.UnsafeStart();

            // A token is cancelled before its callbacks run, so this waits only for the start of the thread.
            first.Token.WaitHandle.WaitOne();
            if (sources.Length == 1 || thread.Join(MaxWait)) return;
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            // No thread is left, so the pool must run all callbacks.
        }

        foreach (var source in sources) _ = source.CancelAsync();
    }

    /// <summary>Runs the callbacks on the calling thread.</summary>
    public static void CancelAndIgnoreFailures(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException)
        {
            // A callback that fails must not end the process. All others have run.
        }
    }
}

using System.Collections.Concurrent;
using System.Threading;

namespace RxRaft;

/// <summary>Cancels the tokens of lost leases, whose callbacks are code of the application.</summary>
/// <remarks>
/// A blocked thread pool is a common cause of a loss. Callbacks, and so linked tokens, would then wait there while another process gets
/// the lease (.NET 11: tests/findings/dotnet-cancelasync-delays-linked-tokens.sh). The thread of the timers cannot run them either, because
/// one that blocks would delay other timers.
/// </remarks>
internal static class LostTokens
{
    /// <summary>A process may lose 100,000 locks at once, and cannot have a thread for each.</summary>
    public const int MaxThreads = 256;

    /// <summary>Starts threads until each token is taken by one, so that a callback that blocks delays no other token.</summary>
    /// <remarks>All tokens are cancelled when this returns. Beyond <see cref="MaxThreads"/>, the thread pool runs the callbacks.</remarks>
    public static void Cancel(CancellationTokenSource[] sources)
    {
        var waiting = new ConcurrentQueue<CancellationTokenSource>(sources);
        for (var threads = 0; waiting.TryDequeue(out var source); threads++)
        {
            var hasThread = threads < MaxThreads && TryStartThread(source, waiting);
            if (!hasThread) _ = source.CancelAsync();
        }

        // A token is cancelled before its callbacks run, so this waits for none of them.
        foreach (var source in sources)
            if (!source.IsCancellationRequested) source.Token.WaitHandle.WaitOne();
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

    private static bool TryStartThread(CancellationTokenSource first, ConcurrentQueue<CancellationTokenSource> waiting)
    {
        var thread = new Thread(CancelAll) { IsBackground = true, Name = "raft lost leases" };
        try
        {
            thread.UnsafeStart();
            return true;
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }

        void CancelAll()
        {
            CancelAndIgnoreFailures(first);
            while (waiting.TryDequeue(out var next)) CancelAndIgnoreFailures(next);
        }
    }
}

using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Carries out one run that a <see cref="Supervisor"/> has started. All work under a lease is called here. Thread-safe.</summary>
/// <param name="work">The code of the application. Gets the token that stops it.</param>
/// <param name="isHeld">Whether the lease is still held. Reads the clock.</param>
/// <param name="logFailure">Gets the exception of the work, and whether that was already being stopped. Must not throw.</param>
/// <param name="onEnded">Gets the input for the supervisor, once, on any thread.</param>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The work may use its token for ever")]
internal sealed class WorkRun(
    Func<CancellationToken, Task> work, Func<bool> isHeld, Action<Exception, bool> logFailure, Action<SupervisorInput> onEnded)
{
    private readonly CancellationTokenSource stop = new();
    private volatile bool isCancelled;
    private bool hasBegun;

    private bool IsStopping => !isHeld() || isCancelled;

    /// <summary>Calls the work on this thread, unless the run was cancelled before.</summary>
    public void Begin()
    {
        if (!Interlocked.Exchange(ref hasBegun, true)) _ = RunAsync();
    }

    /// <summary>Cancels the token. A run that has not begun ends at once, because no thread may become free for it.</summary>
    /// <param name="cancel">Chooses the thread for the callbacks of the token.</param>
    public void Cancel(Action<CancellationTokenSource> cancel)
    {
        isCancelled = true;
        if (Interlocked.Exchange(ref hasBegun, true)) cancel(stop);
        else onEnded(new SupervisorInput.Interrupted());
    }

    private async Task RunAsync() => onEnded(await GetOutcomeAsync().ContinueInline());

    private async Task<SupervisorInput> GetOutcomeAsync()
    {
        // The start may have waited in a queue, or through a pause of the process.
        if (IsStopping) return new SupervisorInput.Interrupted();

        try
        {
            await work(stop.Token).ContinueInline();
            return new SupervisorInput.Returned();
        }
        catch (Exception failure)
        {
            var isStopping = IsStopping;
            if (isStopping && failure is OperationCanceledException) return new SupervisorInput.Interrupted();

            logFailure(failure, isStopping);
            return new SupervisorInput.Failed(failure.GetType().Name);
        }
    }
}

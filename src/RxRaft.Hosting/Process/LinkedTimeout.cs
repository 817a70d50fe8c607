using System.Threading;

namespace RxRaft.Hosting;

/// <summary>A token that is cancelled with another token, or after a time on a given clock.</summary>
/// <remarks>A linked <see cref="CancellationTokenSource"/> always uses the real clock.</remarks>
internal sealed class LinkedTimeout : IDisposable
{
    private readonly CancellationTokenSource timer;
    private readonly CancellationTokenSource linked;

    public LinkedTimeout(TimeSpan delay, TimeProvider time, CancellationToken cancellationToken)
    {
        timer = new(delay, time);
        linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
    }

    public CancellationToken Token => linked.Token;

    /// <summary>Replaces the delay, counted from now.</summary>
    public void CancelAfter(TimeSpan delay) => timer.CancelAfter(delay);

    public void Dispose()
    {
        linked.Dispose();
        timer.Dispose();
    }
}

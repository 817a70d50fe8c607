using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Lets the writer of a change wait until its own process has taken or rejected that change. Thread-safe.</summary>
internal sealed class SettingsProgress(SettingsProvider provider, RaftProcess process) : IDisposable
{
    private readonly ReplaySubject<long> handledRevision = new(bufferSize: 1);
    private volatile bool isFollowing;

    /// <summary>Whether a change of this thread can arrive while it waits. A listener would wait for its own return.</summary>
    public bool CanWait => isFollowing && !provider.IsInListener;

    /// <summary>Records that this process follows the settings of the cluster from now on.</summary>
    public void Begin() => isFollowing = true;

    public void Advance(long revision) => handledRevision.OnNext(revision);

    /// <summary>Ends all waits, because no further change will arrive.</summary>
    public void Dispose() => handledRevision.OnCompleted();

    /// <exception cref="RaftRequestException">The revision has not arrived in time.</exception>
    public async Task WaitAsync(long revision, CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(RequestTimeouts.Default, process.Time, cancellationToken);
        Task arrival = handledRevision.Any(handled => handled >= revision).ToTask(timeout.Token);
        await arrival.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Yield();     // the caller must not continue on the thread that delivers the later changes
        if (arrival.IsCompletedSuccessfully) return;

        cancellationToken.ThrowIfCancellationRequested();
        throw new RaftRequestException(RequestFailure.Unknown, TextFormat.Invariant(
            $"The cluster has revision {revision} of the settings, but this process has not taken it in time: ")
            + "the connection is lost, or a listener of the configuration blocks");
    }
}

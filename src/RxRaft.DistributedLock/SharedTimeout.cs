using System.Reactive.Concurrency;

namespace RxRaft.DistributedLock;

/// <summary>A timeout whose calls share one token and one timer if they start at about the same time. Thread-safe.</summary>
internal sealed class SharedTimeout(TimeSpan duration, IScheduler scheduler) : IDisposable
{
    private const int TimersPerDuration = 20;

    private readonly Lock gate = new();
    private readonly IStopwatch clock = scheduler.StartStopwatch();
    private readonly CancellationTokenSource disposed = new();
    private CancellationToken token;
    private TimeSpan sharedUntil = TimeSpan.MinValue;

    /// <summary>Returns a token that is cancelled after 95 to 100 % of the duration.</summary>
    public CancellationToken GetToken()
    {
        lock (gate)
        {
            if (clock.Elapsed < sharedUntil) return token;

            var source = CancellationTokenSource.CreateLinkedTokenSource(disposed.Token);
            token = source.Token;
            sharedUntil = clock.Elapsed + duration / TimersPerDuration;
            scheduler.Schedule(duration, () =>
            {
                using (source) source.Cancel();
            });
            return token;
        }
    }

    /// <summary>Cancels all tokens, also future ones.</summary>
    public void Dispose() => disposed.Cancel();
}

using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proof that a node was current: a linearizable read has found it at this index.</summary>
/// <param name="Number">Counts the reads in the order in which they began.</param>
/// <param name="Index">The last applied entry.</param>
/// <param name="StartedAt">When the read began.</param>
internal sealed record FeedConfirmation(long Number, LogIndex Index, MonotonicTime StartedAt);

/// <summary>Repeats one linearizable read for all subscribers of a node, as long as there are any. Thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="timers">Starts the reads.</param>
/// <param name="read">Makes one attempt to read the index of the last applied entry.</param>
/// <param name="onConfirmed">Called when <see cref="Latest"/> has changed.</param>
internal sealed class FeedConfirmations(
    LocalNodeView node, IScheduler timers, Func<Task<RequestOutcome<LogIndex>>> read, Action onConfirmed)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private volatile FeedConfirmation? latest;
    private SharedLimit? subscribers;
    private long lastStarted;
    private long lastWanted;
    private int subscriberCount;
    private bool isReading;

    public FeedConfirmation? Latest => latest;

    public int SubscriberCount => Volatile.Read(ref subscriberCount);

    public bool IsRecent(FeedConfirmation confirmation) => node.Now - confirmation.StartedAt <= 2 * Interval;

    /// <returns>The number of the first read that begins after this call.</returns>
    /// <exception cref="RaftRequestException">There are too many subscribers.</exception>
    public long AddSubscriber(Share share)
    {
        long next;
        bool isPlanned;
        lock (gate)
        {
            FeedAdmission.TakeSlot(subscribers ??= new(node.State.Options.Limits.MaxFeedSubscribers), share);
            subscriberCount++;
            next = lastStarted + 1;
            isPlanned = isReading || lastWanted == next;
            lastWanted = next;
        }

        if (!isPlanned) Plan(next, TimeSpan.Zero);
        return next;
    }

    public void RemoveSubscriber(Share share)
    {
        subscribers!.Return(share);
        lock (gate) subscriberCount--;
    }

    private void Plan(long number, TimeSpan delay)
    {
        if (node.IsRunning) timers.Schedule(delay, () => Start(number));
    }

    private void Start(long number)
    {
        lock (gate)
        {
            if (number != lastStarted + 1) return;      // a new subscriber has started it earlier

            lastStarted = number;
            if (subscriberCount == 0) return;

            isReading = true;
        }

        var startedAt = node.Now;
        read().ContinueWith(
            attempt => OnOutcome(number, startedAt, attempt.Result),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void OnOutcome(long number, MonotonicTime startedAt, RequestOutcome<LogIndex> outcome)
    {
        var confirmation = outcome is RequestOutcome<LogIndex>.Applied(var index) ? new FeedConfirmation(number, index, startedAt) : null;
        bool isWanted;
        lock (gate)
        {
            latest = confirmation ?? latest;
            isReading = false;
            isWanted = lastWanted > number;
        }

        Plan(number + 1, confirmation is null ? node.State.Options.HeartbeatInterval : isWanted ? TimeSpan.Zero : Interval);
        if (confirmation is not null) onConfirmed();
    }
}

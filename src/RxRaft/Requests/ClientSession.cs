using System.Threading;
using System.Threading.Tasks;
using SequenceSet = System.Collections.Generic.HashSet<ulong>;

namespace RxRaft;

/// <summary>The client's side of a session: numbers the commands, and tracks which of them are completed.</summary>
/// <remarks>§6.3. Thread-safe.</remarks>
/// <param name="id">The id that the cluster has given it.</param>
/// <param name="lifetime">See <see cref="Payload.OpenSession.Lifetime"/>.</param>
/// <param name="openedAt">All times are those of <see cref="ICommandChannel{TState}.CoarseTime"/>.</param>
internal sealed class ClientSession(SessionId id, TimeSpan lifetime, MonotonicTime openedAt)
{
    private readonly Lock gate = new();
    private readonly SequenceSet answeredOutOfOrder = [];       // completed commands after the first unanswered one
    private readonly TimeSpan maxIdleTime = lifetime / 2;
    private MonotonicTime lastUsed = openedAt;
    private ulong lastSequence;
    private ulong firstUnanswered = 1;
    private (ulong LastSequence, TaskCompletionSource Drained)? retirement;

    public SessionId Id => id;

    /// <summary>The cluster in which a remote client has opened the session. A restored cluster has another identity.</summary>
    public ulong ClusterIdentity { get; init; }

    /// <summary>Whether the session is dropped, or about to be. A thread that sees this late only makes a useless attempt.</summary>
    public bool HasExpired { get; set; }

    /// <summary>Whether new commands may use the session.</summary>
    /// <remarks>
    /// An idle session is replaced before it can expire. Otherwise one lost message would make the next command fail: its retry would find
    /// no session, and the client could not know that the first attempt had found none either. Safety does not depend on this clock.
    /// </remarks>
    public bool IsUsable(MonotonicTime now) => !HasExpired && now - lastUsed <= maxIdleTime;

    /// <summary>Records that the cluster has applied a command of the session.</summary>
    public void MarkUsed(MonotonicTime now) => lastUsed = now;

    /// <summary>Returns the number for a new command.</summary>
    public ulong CreateSequence() => Interlocked.Increment(ref lastSequence);

    /// <summary>Marks a command as completed: it was answered, or no caller waits for it any more.</summary>
    public void MarkCompleted(ulong sequence)
    {
        TaskCompletionSource? drained;
        lock (gate)
        {
            if (sequence != firstUnanswered)
            {
                answeredOutOfOrder.Add(sequence);
                return;
            }

            var first = sequence;
            do first++; while (answeredOutOfOrder.Remove(first));
            Volatile.Write(ref firstUnanswered, first);
            drained = first > retirement?.LastSequence ? retirement?.Drained : null;
        }

        drained?.TrySetResult();
    }

    /// <summary>Keeps new commands out of the session, and waits until its earlier ones are completed.</summary>
    /// <remarks>If the session were closed before that, their retries could not learn their outcomes.</remarks>
    public Task Retire()
    {
        HasExpired = true;
        lock (gate)
        {
            var last = retirement?.LastSequence ?? Volatile.Read(ref lastSequence);
            if (firstUnanswered > last) return Task.CompletedTask;

            retirement ??= (last, new());
            return retirement.Value.Drained.Task;
        }
    }

    /// <summary>Retires the session without a wait for its commands, because the stream that owns it has ended.</summary>
    public void Abandon()
    {
        HasExpired = true;
        lock (gate) retirement = (0, new());
    }

    /// <summary>The lowest sequence number that is not completed. The cluster may drop the results of all lower ones.</summary>
    public ulong FirstUnanswered => Volatile.Read(ref firstUnanswered);
}

using System.Threading;
using SequenceSet = System.Collections.Generic.HashSet<ulong>;

namespace RxRaft;

/// <summary>The client's side of a session: numbers the commands, and tracks which of them are completed.</summary>
/// <remarks>§6.3. Thread-safe.</remarks>
internal sealed class ClientSession(SessionId id)
{
    private readonly Lock gate = new();
    private readonly SequenceSet answeredOutOfOrder = [];       // completed commands after the first unanswered one
    private ulong lastSequence;
    private ulong firstUnanswered = 1;

    public SessionId Id => id;

    /// <summary>The cluster in which a remote client has opened the session. A restored cluster has another identity.</summary>
    public ulong ClusterIdentity { get; init; }

    /// <summary>Whether the cluster has dropped the session. A thread that sees this late only makes a useless attempt.</summary>
    public bool HasExpired { get; set; }

    /// <summary>Returns the number for a new command.</summary>
    public ulong CreateSequence() => Interlocked.Increment(ref lastSequence);

    /// <summary>Marks a command as completed: it was answered, or no caller waits for it any more.</summary>
    public void MarkCompleted(ulong sequence)
    {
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
        }
    }

    /// <summary>The lowest sequence number that is not completed. The cluster may drop the results of all lower ones.</summary>
    public ulong FirstUnanswered => Volatile.Read(ref firstUnanswered);
}

using System.Threading;

namespace RxRaft;

/// <summary>Continues a stream once for all answers that its node has given meanwhile. Thread-safe.</summary>
/// <param name="changed">Continues the stream.</param>
/// <param name="channel">Says where.</param>
/// <remarks>
/// With a continuation for each answer, other callers would queue behind thousands of them, and behind their slow observer. One long
/// continuation counts as a stall, and then the others move to the thread pool.
/// </remarks>
internal sealed class AnswerBatch(Signal changed, IRequestChannel channel) : IThreadPoolWorkItem
{
    private PendingRequests? requests;
    private int count;

    /// <summary>Continues the stream for an attempt that has ended without the pending requests of a node.</summary>
    public void Continue() => channel.RunContinuation(changed);

    /// <summary>Adds an answer, whose request has been removed from the pending ones.</summary>
    public void Add(PendingRequests table)
    {
        requests = table;
        if (Interlocked.Increment(ref count) == 1) table.Continuations.RunContinuation(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        requests!.DecrementCount(Interlocked.Exchange(ref count, 0));
        changed.Raise();
    }
}

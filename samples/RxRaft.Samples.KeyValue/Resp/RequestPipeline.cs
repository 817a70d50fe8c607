using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>
/// Executes the requests that a client sent without waiting for replies. Consecutive writes become one command of the log, and
/// consecutive reads become one read. Each group completes before the next begins, so that the client's order is kept.
/// </summary>
/// <param name="writer">Receives the replies.</param>
/// <param name="sendReplies">Sends the content of <paramref name="writer"/> when there is too much of it.</param>
internal sealed class RequestPipeline(StoreNode node, ReplyWriter writer, Func<ValueTask> sendReplies)
{
    private const int MaxRequests = 1024;
    private const int EstimatedOldValueBytes = 256 << 10;   // for a write that returns the old value

    private readonly List<CommandPlan.Write> writes = [];
    private readonly List<CommandPlan.Read> reads = [];
    private int totalSize;

    /// <summary>Adds a request, after executing the current group if the request does not fit into it.</summary>
    /// <param name="size">Approximate size in the log, in bytes.</param>
    public async ValueTask AddAsync(CommandPlan plan, int size)
    {
        if (plan is CommandPlan.Write { Change: Change.GetAndDelete or Change.Set { ReturnsOldValue: true } })
            size += EstimatedOldValueBytes;
        var isOtherKind = plan is CommandPlan.Write ? reads.Count > 0 : writes.Count > 0;
        var isFull      = writes.Count + reads.Count == MaxRequests
            || totalSize + size > RequestLimits.Authenticated.MaxRequestBytes;
        if (isOtherKind || isFull) await FlushAsync().ConfigureAwait(false);

        totalSize += size;
        if (plan is CommandPlan.Write write) writes.Add(write);
        if (plan is CommandPlan.Read read) reads.Add(read);
    }

    /// <summary>Executes the current group and writes the replies.</summary>
    public async ValueTask FlushAsync()
    {
        if (writes.Count > 0)
        {
            var changes = writes.Count == 1
                ? Seq1(writes[0].Change)
                : toSeq(writes.Select(write => write.Change)).Strict();
            ReplyToWrites(await node.WriteBatcher.WriteAsync(changes, totalSize).ConfigureAwait(false));
            if (IsWriterFull) await sendReplies().ConfigureAwait(false);
        }

        // Reads the store again after sending, because a client that reads nothing would otherwise keep a whole old store in memory.
        for (var answered = 0; answered < reads.Count;)
        {
            answered = ReplyToReads(await node.ReadAsync().ConfigureAwait(false), answered);
            if (IsWriterFull) await sendReplies().ConfigureAwait(false);
        }

        writes.Clear();
        reads.Clear();
        totalSize = 0;
    }

    private bool IsWriterFull => writer.Length > RequestLimits.Authenticated.MaxBufferedReplyBytes;

    private void ReplyToWrites(Either<Reply, Seq<ChangeResult>> outcome)
    {
        for (var i = 0; i < writes.Count; i++)
            writer.Write(outcome.Case switch
            {
                Seq<ChangeResult> results => writes[i].CreateReply(results[i]),
                Reply error => error,
                _ => throw Unreachable.Case(outcome),
            });
    }

    /// <returns>The index of the first read that has no reply yet.</returns>
    private int ReplyToReads(Either<Reply, Store> outcome, int next)
    {
        for (; next < reads.Count && !IsWriterFull; next++)
            writer.Write(outcome.Case switch
            {
                Store store => reads[next].CreateReply(store),
                Reply error => error,
                _ => throw Unreachable.Case(outcome),
            });
        return next;
    }
}

using System.Collections.Generic;
using System.Threading;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>What a connection offers to one of its observations.</summary>
/// <param name="Target">Takes any number of replies.</param>
/// <param name="OnEnded">Gets the id of the request, when its last reply is sent.</param>
internal readonly record struct ValueOutput(ReplyTarget Target, UnsentValues Unsent, Action<ulong> OnEnded)
{
    public required Share Share { get; init; }
}

/// <summary>Limits the memory of the large values that wait for one connection. Thread-safe.</summary>
/// <remarks>Otherwise a client that has stopped reading could hold a frame for each of its observers.</remarks>
internal sealed class UnsentValues
{
    private const int MaxBytes = 16 << 20;

    private long bytes;

    /// <summary>Protects the unsent updates of all its observations, which saves the memory of a lock for each.</summary>
    public Lock Gate { get; } = new();

    /// <returns>The value, or above the limit its weak copy. Pass that to <see cref="Remove"/> later.</returns>
    public QueryValue Add(QueryValue value)
    {
        var kept = Volatile.Read(ref bytes) < MaxBytes ? value : value.WeakCopy;
        Interlocked.Add(ref bytes, kept.HeldBytes);
        return kept;
    }

    public void Remove(QueryValue kept) => Interlocked.Add(ref bytes, -kept.HeldBytes);
}

/// <summary>Sends the results of one view to a remote client, and then those that change. Thread-safe.</summary>
/// <remarks>Only the latest results wait for the connection. So a slow client skips values, and needs no queue at the node.</remarks>
/// <param name="isView">False if the client has sent a plain query.</param>
internal sealed class ValueSender<TState>(
    ServedMachine<TState> machine, QuerySubscription[] queries, bool isView, ClientVersion client, ValueOutput output)
    : IObserver<ViewUpdate<QueryValue>>
{
    /// <summary>A larger update is sent in several replies, so that others can come between them.</summary>
    private const int MaxReplyBytes = 64 << 10;

    private ViewUpdate<QueryValue>? unsent;

    // Only the writer of the lane uses these.
    private readonly Fingerprint?[] lastSent = new Fingerprint?[queries.Length];
    private RowSender?[]? rowSenders;
    private ViewUpdate<QueryValue>? halfSent;
    private bool hasEnded;

    public void OnNext(ViewUpdate<QueryValue> value)
    {
        lock (output.Unsent.Gate)
        {
            foreach (var (position, result) in value.Results)
            {
                if (unsent?.Results.GetValueOrDefault(position) is { } skipped) output.Unsent.Remove(skipped);
                value.Results[position] = output.Unsent.Add(result);
            }

            var isQueued = unsent is not null;
            unsent = unsent?.Merge(value) ?? value;
            if (isQueued) return;
        }

        output.Target.Send(TakeReply);
    }

    /// <remarks>The end of the node needs no reply, because it closes the connection.</remarks>
    public void OnError(Exception error) => output.Target.Send(() => error switch
    {
        UnconfirmedReadException read => End(machine.CreateFailure(read.Outcome)),
        RaftRequestException { Rejection: { } rejected } => End(rejected.ToReply()),
        _ => null,
    });

    public void OnCompleted() { }

    private Reply? TakeReply()
    {
        var update = halfSent;
        if (update is null)
            lock (output.Unsent.Gate) (update, unsent) = (unsent!, null);

        var reply = hasEnded ? null : MoveResultsToReply(update);
        halfSent = reply is { Value.View.HasMore: true } ? update : null;
        if (halfSent is not null) output.Target.Send(TakeReply);
        else Finish(update);
        return reply;
    }

    /// <returns>Null if the client already has all these results.</returns>
    private Reply? MoveResultsToReply(ViewUpdate<QueryValue> update)
    {
        // Only now, because the level may rise while a query is observed.
        if (machine.FindRejection(client) is { } rejected) return End(rejected.ToReply());
        if (update.Index is not { } index) return null;

        var reply = new ResultsReply(machine.CreateValue(index, ByteString.Empty), isView);
        foreach (var (position, value) in update.Results)
        {
            try
            {
                if (value.Fingerprint != lastSent[position] && !TryAdd(reply, position, value))
                {
                    reply.Message.Value.View.HasMore = true;
                    break;
                }
            }
            catch (Exception failure)
            {
                return End(machine.CreateQueryFailure(queries[position].Query.Name, failure));
            }

            lastSent[position] = value.Fingerprint;
            update.Results.Remove(position);
            output.Unsent.Remove(value);
        }

        return reply.IsEmpty && queries is not [] ? null : reply.Message;
    }

    private bool TryAdd(ResultsReply reply, int position, QueryValue value)
    {
        if (isView && queries[position].TakesRows && value.Rows is { } table) return TryAddRows(reply, position, table);

        var bytes = machine.AdaptResult(queries[position].Query, value.GetBytes(), client);
        SerializationBuffer.RequireFit(bytes.Length, machine.MaxFrameBytes);
        return reply.TryAdd(position, bytes, Math.Min(MaxReplyBytes, machine.MaxFrameBytes));
    }

    /// <returns>False if more of this table remains to be sent.</returns>
    private bool TryAddRows(ResultsReply reply, int position, ITable table)
    {
        if (!reply.IsEmpty) return false;       // the first row of a piece may be of any size

        var sender = (rowSenders ??= new RowSender?[queries.Length])[position] ??= new();
        var piece = sender.TakePiece(table, Math.Min(MaxReplyBytes, machine.MaxFrameBytes / 2));
        SerializationBuffer.RequireFit(piece.CalculateSize(), machine.MaxFrameBytes);
        reply.Add(position, piece);
        return !sender.IsHalfway;
    }

    private void Finish(ViewUpdate<QueryValue> update)
    {
        foreach (var dropped in update.Results.Values) output.Unsent.Remove(dropped);
        if (update.IsSynced) output.Target.Send(() => hasEnded ? null : new() { Synced = new() });
    }

    private Reply? End(Reply last)
    {
        if (hasEnded) return null;

        hasEnded = true;
        output.OnEnded(output.Target.Id);
        return last;
    }
}

/// <summary>Ends the remote observations whose linearizable read has failed. Their clients decide whether to try again.</summary>
internal sealed class UnconfirmedReadException(RequestOutcome<bool> outcome) : Exception("The node is not known to be current")
{
    public RequestOutcome<bool> Outcome => outcome;
}

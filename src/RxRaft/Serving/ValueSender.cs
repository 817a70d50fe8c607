using System.Threading;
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

    /// <returns>The value, or above the limit its weak copy. Pass that to <see cref="Remove"/> later.</returns>
    public QueryValue Add(QueryValue value)
    {
        var kept = Volatile.Read(ref bytes) < MaxBytes ? value : value.WeakCopy;
        Interlocked.Add(ref bytes, kept.HeldBytes);
        return kept;
    }

    public void Remove(QueryValue kept) => Interlocked.Add(ref bytes, -kept.HeldBytes);
}

/// <summary>Sends the changing result of one query to a remote client. Thread-safe.</summary>
/// <remarks>Only the latest value waits for the connection. So a slow client skips values, and needs no queue at the node.</remarks>
internal sealed class ValueSender<TState, TCommand, TResult>(
    ServedMachine<TState, TCommand, TResult> machine, string query, ClientVersion client, ValueOutput output) : IObserver<QueryValue>
{
    private QueryValue? unsent;
    private Fingerprint? lastSent;
    private bool hasEnded;

    public void OnNext(QueryValue value)
    {
        var kept = output.Unsent.Add(value);
        if (Interlocked.Exchange(ref unsent, kept) is { } skipped) output.Unsent.Remove(skipped);
        else output.Target.Send(TakeValue);
    }

    /// <remarks>The end of the node needs no reply, because it closes the connection.</remarks>
    public void OnError(Exception error) => output.Target.Send(() => error switch
    {
        UnconfirmedReadException read => End(machine.CreateFailure(read.Outcome)),
        RaftRequestException { Rejection: { } rejected } => End(rejected.ToReply()),
        _ => null,
    });

    public void OnCompleted() { }

    private Reply? TakeValue()
    {
        var value = Interlocked.Exchange(ref unsent, null)!;
        output.Unsent.Remove(value);

        // Only now, because the level may rise while a query is observed.
        if (machine.FindRejection(client) is { } rejected) return End(rejected.ToReply());
        if (hasEnded || value.Fingerprint == lastSent) return null;

        lastSent = value.Fingerprint;
        var reply = machine.AnswerQuery(query, value.Index, value.GetBytes);
        return reply.Value is null ? End(reply) : reply;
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

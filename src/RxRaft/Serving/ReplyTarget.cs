using RxRaft.Wire;

namespace RxRaft;

/// <summary>The place for the reply to one request.</summary>
/// <param name="Lane">The lane of the connection for that kind of reply.</param>
/// <param name="Id">That of the request.</param>
/// <param name="Cost">The credits that return when the reply has been created.</param>
/// <param name="Share">What then returns to the <see cref="WaitingRequests"/>.</param>
internal readonly record struct ReplyTarget(MessageLane<QueuedReply> Lane, ulong Id, int Cost, RequestShare Share = default)
{
    /// <summary>Can be called from any thread.</summary>
    /// <param name="createReply">Runs when the connection can send. Returns null if there is nothing to send.</param>
    public void Send(Func<Reply?> createReply) => Lane.Add(new(Id, Cost, createReply, Share));

    public void Reject(RequestOutcome.Rejected rejected) => Send(rejected.ToReply);
}

/// <summary>A reply that waits for its connection. See <see cref="ReplyTarget"/>.</summary>
internal readonly record struct QueuedReply(ulong Id, int Cost, Func<Reply?> Create, RequestShare Share = default);

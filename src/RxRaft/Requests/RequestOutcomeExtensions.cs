using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Turns the outcomes of attempts into what callers get.</summary>
internal static class RequestOutcomeExtensions
{
    /// <summary>Returns the result of a final outcome.</summary>
    /// <exception cref="CommandFailedException">The state machine threw an exception.</exception>
    /// <exception cref="ResultLostException">The command was applied, but its result is not available.</exception>
    /// <exception cref="RaftRequestException">The request was rejected, or its session has expired.</exception>
    public static T GetResult<T>(this RequestOutcome<T> outcome) =>
        outcome is RequestOutcome<T>.Applied(var result) ? result : throw outcome.ToException();

    /// <summary>Creates the exception for a final outcome without a result.</summary>
    public static Exception ToException<T>(this RequestOutcome<T> outcome) => outcome switch
    {
        RequestOutcome<T>.ResultLost(var reason) => new ResultLostException(reason),
        RequestOutcome<T>.Failed failed => new CommandFailedException(failed.ExceptionType, failed.Message, failed.Exception),
        RequestOutcome<T>.Rejected(RejectionCause.IdempotencyKeyExpired, var reason) => RaftRequestException.ForExpiredKey(reason),
        RequestOutcome<T>.Rejected rejected => new RaftRequestException(rejected.WithoutResultType()),
        RequestOutcome<T>.SessionExpired(var session) => new RaftRequestException(new RequestOutcome.Rejected(
            RejectionCause.SessionExpired,
            $"the cluster has dropped the session {session}, because it was not used for {nameof(ProtocolOptions.SessionLifetime)}, "
            + $"{nameof(Limits.MaxSessions)} others were used later, another attempt took over its stream, or the cluster was restored")),
        _ => throw Unreachable.Case(outcome),
    };

    /// <summary>Creates the exception for the outcome of an operator's request; null after a success.</summary>
    public static RaftRequestException? FindFailure(this RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Done => null,
        RequestOutcome.Rejected rejected => new(rejected),
        RequestOutcome.NotLeader(var leader) => new(RequestFailure.Unavailable, leader.Case is NodeId id
            ? $"Only the leader can do this, and that is {id}: try again there"
            : "Only the leader can do this, and none is known: try again"),
        RequestOutcome.Busy(var limit) => new(RequestFailure.Unavailable, $"The node has reached {limit}: try again"),
        RequestOutcome.Unknown => new(RequestFailure.Unknown,
            "The request was interrupted or not confirmed in time, so the outcome is unknown: look at the status before you try again"),
    };

    /// <exception cref="RaftRequestException">The request of an operator has not succeeded.</exception>
    public static async Task ThrowIfFailed(this Task<RequestOutcome> request)
    {
        var outcome = await request.ContinueInline();
        if (outcome.FindFailure() is { } failure) throw failure;
    }

    /// <summary>Ends a task as an async method would: as cancelled, or with the exception.</summary>
    public static void SetFailure<T>(this TaskCompletionSource<T> completion, Exception failure)
    {
        if (failure is OperationCanceledException { CancellationToken.IsCancellationRequested: true } cancelled)
            completion.SetCanceled(cancelled.CancellationToken);
        else completion.SetException(failure);
    }
}

using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The first attempt of a proposal. It usually succeeds, and then this is the only object that the client needs.</summary>
/// <param name="session">The node's open session.</param>
/// <param name="deadline">See <see cref="PreparedCommand.Deadline"/>.</param>
/// <param name="client">Retries the command if the first attempt did not succeed.</param>
internal sealed class FirstAttempt<TResult>(ClientSession session, long deadline, IRetryingClient<TResult> client)
    : TaskCompletionSource<TResult>, IPendingRequest, IThreadPoolWorkItem
{
    private ulong sequence;
    private ReadOnlyMemory<byte> bytes;
    private TResult result = default!;
    private RequestOutcome<TResult>? otherOutcome;

    public ClientSession Session => session;

    public RequestId Request => new(session.Id, sequence);

    public long Deadline => deadline;

    /// <summary>Adds this attempt to the pending requests, with the number and the bytes that a retry must repeat.</summary>
    public void Register(ulong commandSequence, ReadOnlyMemory<byte> commandBytes)
    {
        (sequence, bytes) = (commandSequence, commandBytes);
        client.Requests.Add(this);
    }

    public void Answer(RequestOutcome outcome) => Answer(RequestOutcome<TResult>.From(outcome));

    public void Answer(CommandOutcome<TResult> outcome)
    {
        (result, otherOutcome) = (outcome.Result, outcome.Other);
        client.Requests.RunContinuation(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        client.Requests.DecrementCount();
        if (otherOutcome is not null)
        {
            _ = CompleteWith(client.Retry(new(session, new(Request, session.FirstUnanswered, bytes), deadline), otherOutcome));
            return;
        }

        session.MarkCompleted(sequence);
        SetResult(result);
    }

    private async Task CompleteWith(Task<TResult> retry)
    {
        try
        {
            SetResult(await retry.ContinueInline());
        }
        catch (Exception failure)
        {
            SetException(failure);
        }
    }
}

/// <summary>A client that retries commands.</summary>
internal interface IRetryingClient<TResult>
{
    PendingRequests Requests { get; }

    /// <summary>Retries a command until its outcome is final.</summary>
    /// <param name="command">The command.</param>
    /// <param name="outcome">The outcome of the first attempt.</param>
    Task<TResult> Retry(SessionCommand command, RequestOutcome<TResult> outcome);
}

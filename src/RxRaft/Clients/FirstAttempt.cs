using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The first attempt of a proposal. It usually succeeds, and then this is the only object that the client needs.</summary>
/// <param name="command">The proposed command.</param>
/// <param name="client">Retries the command if the first attempt did not succeed.</param>
/// <param name="requests">The node's pending requests, including this one.</param>
internal sealed class FirstAttempt<TResult>(SessionCommand command, IRetryingClient<TResult> client, PendingRequests requests)
    : PendingOutcome<TResult, TResult>(requests)
{
    public override RequestId Request => command.Request;

    public override long Deadline => command.Deadline;

    protected override void CompleteTask(RequestOutcome<TResult> outcome)
    {
        if (outcome is not RequestOutcome<TResult>.Applied(var result))
        {
            _ = CompleteWith(client.Retry(command, outcome));
            return;
        }

        command.MarkCompleted();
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
    /// <summary>Retries a command until its outcome is final.</summary>
    /// <param name="command">The command.</param>
    /// <param name="outcome">The outcome of the first attempt.</param>
    Task<TResult> Retry(SessionCommand command, RequestOutcome<TResult> outcome);
}

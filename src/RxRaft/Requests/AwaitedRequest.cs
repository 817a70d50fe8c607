using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A single attempt whose caller awaits its outcome.</summary>
internal class AwaitedRequest<T> : PendingRequest<T>
{
    private readonly TaskCompletionSource<RequestOutcome<T>> completion;

    public AwaitedRequest(RequestId request, TaskCreationOptions options = TaskCreationOptions.None) =>
        (Request, completion) = (request, new(options));

    public Task<RequestOutcome<T>> Task => completion.Task;

    public override void OnOutcome(RequestOutcome<T> outcome) => completion.SetResult(outcome);

    public override void OnFailure(Exception failure) => completion.SetFailure(failure);
}

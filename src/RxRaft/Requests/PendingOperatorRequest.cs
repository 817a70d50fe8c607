using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A pending membership change or leadership transfer.</summary>
internal sealed class PendingOperatorRequest(RequestId request, PendingRequests requests) : IPendingRequest, IThreadPoolWorkItem
{
    private readonly TaskCompletionSource<RequestOutcome> completion = new();
    private RequestOutcome? outcome;

    public RequestId Request => request;

    public Task<RequestOutcome> Completion => completion.Task;

    public void Answer(RequestOutcome outcome)
    {
        this.outcome = outcome;
        requests.Continuations.RunContinuation(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        requests.DecrementCount();
        completion.SetResult(outcome!);
    }
}

using System.Threading;

namespace RxRaft.Tests;

/// <summary>Adds requests that a test answers itself, without a node.</summary>
internal static class PendingRequestsExtensions
{
    /// <exception cref="InvalidOperationException">A request with the same id is pending.</exception>
    public static AwaitedRequest<T> AddAttempt<T>(this PendingRequests requests, AwaitedRequest<T> request)
    {
        request.BeginWait(requests, requests.Continuations);
        return requests.TryAdd(request) ? request : throw new InvalidOperationException($"Request {request.Request} is already pending");
    }

    public static AwaitedRequest<T> Add<T>(this PendingRequests requests, RequestId request) =>
        requests.AddAttempt(new AwaitedRequest<T>(request));

    public static AwaitedRequest<T> AddRead<T>(this PendingRequests requests, RequestId request, Func<T> read) =>
        requests.AddAttempt(new PendingRead<T>(request, read));
}

/// <summary>Lets a test decide where an answered client continues.</summary>
internal sealed class TestContinuations(Action<IThreadPoolWorkItem> run) : IContinuationRunner
{
    public void RunContinuation(IThreadPoolWorkItem continuation) => run(continuation);
}

namespace RxRaft.Client;

/// <summary>A <see cref="RequestSender"/> whose pauses end on the thread of the connections, so that retries need no pool.</summary>
internal sealed class InlineRequests(RequestSender sender) : IRequestChannel
{
    public CancellationToken Closed => sender.Closed;

    public void RunContinuation(IThreadPoolWorkItem continuation) => sender.RunContinuation(continuation);

    public long CreateDeadline() => sender.CreateDeadline();

    public bool HasPassed(long deadline) => sender.HasPassed(deadline);

    public RequestOutcome CreateTimeout() => sender.CreateTimeout();

    public void ThrowIfClosed(CancellationToken cancellationToken) => sender.ThrowIfClosed(cancellationToken);

    public Task Pause(long deadline, int failures, CancellationToken cancellationToken) =>
        sender.PauseInline(deadline, failures, cancellationToken);
}

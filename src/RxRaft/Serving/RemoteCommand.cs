using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>One attempt of a remote client's command, which waits for its outcome at a node.</summary>
internal sealed class RemoteCommand : PendingRequest<RaftResult>
{
    private readonly ReplyTarget target;
    private readonly Func<RequestOutcome<RaftResult>, Reply> createReply;
    private TaskCompletionSource<RequestOutcome<RaftResult>>? observer;

    public RemoteCommand(RequestId request, ReplyTarget target, Func<RequestOutcome<RaftResult>, Reply> createReply) =>
        (Request, this.target, this.createReply) = (request, target, createReply);

    /// <summary>Null if the attempt is not measured.</summary>
    public LatencySampler.Sample? Latency { get; init; }

    /// <summary>Returns the outcome for metrics. Call it before the attempt.</summary>
    public Task<RequestOutcome<RaftResult>> ObserveAttempt() => (observer = new()).Task;

    public override void OnOutcome(RequestOutcome<RaftResult> outcome)
    {
        LastOutcome = outcome;
        Latency?.Stop();
        observer?.SetResult(outcome);
        target.Send(CreateReply);
    }

    /// <remarks>Only the end of the connection cancels an attempt, so there is no reply.</remarks>
    public override void OnFailure(Exception failure)
    {
        Latency?.Stop();
        observer?.SetFailure(failure);
    }

    private Reply CreateReply() => createReply(LastOutcome);
}

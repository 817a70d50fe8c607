using System.Runtime.ExceptionServices;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A command of a stream, for one attempt. Any thread may end the attempt; the stream reads the outcomes in order.</summary>
internal sealed class StreamCommand : ClientCommand
{
    private readonly AnswerBatch answers;
    private TaskCompletionSource<RequestOutcome<RaftResult>>? observer;
    private Exception? failure;
    private volatile bool hasEnded;

    /// <param name="answers">Continues the stream when the attempt has ended.</param>
    public StreamCommand(AnswerBatch answers) => this.answers = answers;

    private StreamCommand(StreamCommand earlier) : base(earlier) => answers = earlier.answers;

    /// <summary>Whether the attempt has ended.</summary>
    public bool HasEnded => hasEnded;

    /// <summary>Returns the outcome of the attempt that has ended, or throws its exception.</summary>
    public RequestOutcome<RaftResult> GetOutcome()
    {
        if (failure is not null) ExceptionDispatchInfo.Throw(failure);
        return LastOutcome;
    }

    /// <summary>Returns the command for its next attempt. It includes the outcome of this attempt, if that is known.</summary>
    public StreamCommand CreateRetry()
    {
        var retry = new StreamCommand(this);
        if (hasEnded && failure is null) retry.EndAttempt(LastOutcome);
        return retry;
    }

    /// <summary>Returns the outcome for metrics. Call it before the attempt.</summary>
    public Task<RequestOutcome<RaftResult>> ObserveAttempt() => (observer = new()).Task;

    public override void OnOutcome(RequestOutcome<RaftResult> outcome)
    {
        End(outcome);
        answers.Continue();
    }

    public override void OnFailure(Exception failure)
    {
        this.failure = failure;
        OnOutcome(new RequestOutcome<RaftResult>.Unknown());
    }

    protected override void OnAnswered(RequestOutcome<RaftResult> answer, PendingRequests table)
    {
        IgnoreCancellation();
        End(answer);
        answers.Add(table);
    }

    private void End(RequestOutcome<RaftResult> attemptOutcome)
    {
        observer?.SetResult(attemptOutcome);
        LastOutcome = attemptOutcome;
        hasEnded = true;
    }
}

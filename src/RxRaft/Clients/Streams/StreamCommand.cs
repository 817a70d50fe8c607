using System.Runtime.ExceptionServices;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A command of a stream, for one attempt. Any thread may end the attempt; the stream reads the outcomes in order.</summary>
internal sealed class StreamCommand<TResult> : ClientCommand<TResult>
{
    private readonly Signal changed;
    private TaskCompletionSource<RequestOutcome<TResult>>? observer;
    private CommandOutcome<TResult> outcome;
    private Exception? failure;
    private volatile bool hasEnded;

    /// <param name="changed">Raised when the attempt has ended.</param>
    public StreamCommand(Signal changed) => this.changed = changed;

    private StreamCommand(StreamCommand<TResult> earlier) : base(earlier) => changed = earlier.changed;

    /// <summary>Whether the attempt has ended.</summary>
    public bool HasEnded => hasEnded;

    /// <summary>Returns the outcome of the attempt that has ended, or throws its exception.</summary>
    public CommandOutcome<TResult> GetOutcome()
    {
        if (failure is not null) ExceptionDispatchInfo.Throw(failure);
        return outcome;
    }

    /// <summary>Returns the command for its next attempt. It includes the outcome of this attempt, if that is known.</summary>
    public StreamCommand<TResult> CreateRetry()
    {
        var retry = new StreamCommand<TResult>(this);
        if (hasEnded && failure is null) retry.EndAttempt(outcome);
        return retry;
    }

    /// <summary>Returns the outcome for metrics. Call it before the attempt.</summary>
    public Task<RequestOutcome<TResult>> ObserveAttempt() => (observer = new()).Task;

    public override void OnOutcome(CommandOutcome<TResult> outcome)
    {
        observer?.SetResult(outcome.ToOutcome());
        this.outcome = outcome;
        hasEnded = true;
        changed.Raise();
    }

    public override void OnFailure(Exception failure)
    {
        this.failure = failure;
        OnOutcome(new RequestOutcome<TResult>.Unknown());
    }
}

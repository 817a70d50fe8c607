using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Work that runs on a schedule, in one process at a time. Add it with <c>AddJob</c>.</summary>
public interface IScheduledJob
{
    /// <summary>Does the work of one occurrence. Each attempt has a new instance in its own scope, and starts on the thread pool.</summary>
    /// <param name="context">The occurrence and the fencing token. An injected <see cref="WorkContext"/> is the same object.</param>
    /// <param name="cancellationToken">
    /// Cancelled at the end of the <see cref="JobOptions.GracePeriod"/> when the host stops, when this process loses its lease or the job,
    /// when an operator skips the occurrence, and by a progress timeout or a health check. Each attempt has its own token. That is also
    /// cancelled when the attempt has failed, but no longer once it has completed: so await all that you start.
    /// </param>
    /// <returns>
    /// If it completes before the token is cancelled, the occurrence is done. If it throws, it is retried as the <see cref="JobOptions"/>
    /// say, in another process if there is one. A process can also crash just after the work, so the work must be idempotent.
    /// </returns>
    Task ExecuteAsync(JobContext context, CancellationToken cancellationToken);
}

/// <summary>One attempt of a job. Its fencing token is above those of all earlier attempts, also after a restore.</summary>
/// <param name="occurrence">The value of <see cref="Occurrence"/>.</param>
/// <param name="fencingToken">The value of <see cref="WorkContext.FencingToken"/>.</param>
/// <remarks>One that you create reports to nothing, and serves a unit test of your job.</remarks>
public sealed class JobContext(DateTimeOffset occurrence, long fencingToken) : WorkContext(fencingToken)
{
    private volatile bool isMarkedCompleted;

    /// <summary>The time in the schedule, in UTC. It is the same in each attempt, so use it instead of the clock.</summary>
    public DateTimeOffset Occurrence => occurrence;

    /// <summary>Counts the attempts of this occurrence, from 1. It also counts those that RxRaft has cancelled.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>The last occurrence that was completed, in UTC; null at first. Any since then were skipped or given up.</summary>
    public DateTimeOffset? LastCompleted { get; init; }

    /// <summary>Whether an operator has asked for this run. The occurrence is then the time of that request.</summary>
    public bool IsManual { get; init; }

    internal bool IsMarkedCompleted => isMarkedCompleted;

    /// <summary>Says that all the work is done. The attempt then counts as completed when it ends, in whichever way. Thread-safe.</summary>
    /// <remarks>
    /// Without this call, an attempt that returns after its cancellation is repeated, because it may have stopped halfway. Call it after
    /// your last write, if that write does not take the cancellation token.
    /// </remarks>
    public void MarkCompleted() => isMarkedCompleted = true;
}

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
    /// when an operator skips the occurrence, and by a progress timeout or a health check. Each attempt has its own token. The token is
    /// also cancelled when the attempt has failed, but not after the attempt has completed. So await every task that you start.
    /// </param>
    /// <returns>
    /// If the task completes before the token is cancelled, the occurrence is done. If it throws, the occurrence is retried according to
    /// the <see cref="JobOptions"/>, in another process if there is one. The work must be idempotent, because a process can crash just
    /// after it has finished the work.
    /// </returns>
    Task ExecuteAsync(JobContext context, CancellationToken cancellationToken);
}

/// <summary>One attempt of a job. Its fencing token is higher than the tokens of all earlier attempts, even after a restore.</summary>
/// <param name="occurrence">The value of <see cref="Occurrence"/>.</param>
/// <param name="fencingToken">The value of <see cref="WorkContext.FencingToken"/>.</param>
/// <remarks>Create a context yourself to unit test your job. Such a context does not report anywhere.</remarks>
public sealed class JobContext(DateTimeOffset occurrence, long fencingToken) : WorkContext(fencingToken)
{
    private volatile bool isMarkedCompleted;

    /// <summary>The time in the schedule, in UTC. It is the same in each attempt, so use it instead of the clock.</summary>
    public DateTimeOffset Occurrence => occurrence;

    /// <summary>The number of this attempt within the occurrence, from 1. Attempts that RxRaft has cancelled count too.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>The last completed occurrence, in UTC; null if there is none. Any later occurrences were skipped or given up.</summary>
    public DateTimeOffset? LastCompleted { get; init; }

    /// <summary>Whether an operator has requested this execution. The occurrence is then the time of the request.</summary>
    public bool IsManual { get; init; }

    internal bool IsMarkedCompleted => isMarkedCompleted;

    /// <summary>Reports that all the work is done. The attempt then counts as completed, no matter how it ends. Thread-safe.</summary>
    /// <remarks>
    /// Without this call, an attempt that returns after its cancellation is repeated, because it may have stopped halfway. Call it after
    /// your last write, if that write does not take the cancellation token.
    /// </remarks>
    public void MarkCompleted() => isMarkedCompleted = true;
}

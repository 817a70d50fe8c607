using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Work that runs on a schedule, in one process at a time. Add it with <c>AddJob</c>.</summary>
public interface IScheduledJob
{
    /// <summary>Does the work of one occurrence. Each attempt has a new instance in its own scope, and starts on the thread pool.</summary>
    /// <param name="run">The occurrence, and the fencing token for your store.</param>
    /// <param name="cancellationToken">
    /// Cancelled at the end of the <see cref="JobOptions.GracePeriod"/> when the host stops, when this process loses its lease or the job,
    /// when an operator skips the occurrence, and by a progress timeout or a health check. Each attempt has its own token. That is also
    /// cancelled when the attempt has failed, but no longer once it has completed: so await all that you start.
    /// </param>
    /// <returns>
    /// If it completes before the token is cancelled, the occurrence is done. If it throws, it is retried as the <see cref="JobOptions"/>
    /// say, in another process if there is one. A process can also die just after the work, so it must be idempotent.
    /// </returns>
    Task ExecuteAsync(JobRun run, CancellationToken cancellationToken);
}

/// <summary>One attempt of a job. Its times are in UTC.</summary>
/// <param name="Occurrence">The time in the schedule. It is the same in each attempt, so use it instead of the clock.</param>
/// <param name="FencingToken">Above those of all earlier attempts of this job, also after a restore. Store it in 64 bits.</param>
/// <param name="Attempt">Counts the attempts of this occurrence, from 1. It also counts those that RxRaft has cancelled.</param>
/// <param name="LastCompleted">The last occurrence that was completed; null at first. Any since then were skipped or given up.</param>
/// <param name="IsManual">Whether an operator has asked for this run. The occurrence is then the time of that request.</param>
public sealed record JobRun(
    DateTimeOffset Occurrence, long FencingToken, int Attempt = 1, DateTimeOffset? LastCompleted = null, bool IsManual = false)
{
    private volatile bool isMarkedCompleted;

    internal bool IsMarkedCompleted => isMarkedCompleted;

    /// <summary>Says that all the work is done. The attempt then counts as completed when it ends, in whichever way. Thread-safe.</summary>
    /// <remarks>
    /// Without this call, an attempt that returns after its cancellation is repeated, because it may have stopped halfway. Call it after
    /// your last write, if that write does not take the cancellation token.
    /// </remarks>
    public void MarkCompleted() => isMarkedCompleted = true;

    /// <summary>Compares the public values, and ignores <see cref="MarkCompleted"/>.</summary>
    public bool Equals(JobRun? other) => GetValues() == other?.GetValues();

    /// <inheritdoc/>
    public override int GetHashCode() => GetValues().GetHashCode();

    private (DateTimeOffset, long, int, DateTimeOffset?, bool) GetValues() => (Occurrence, FencingToken, Attempt, LastCompleted, IsManual);
}

using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Work that runs on a schedule, in one process at a time. Add it with <c>AddJob</c>.</summary>
public interface IScheduledJob
{
    /// <summary>Does the work of one occurrence. Each attempt has a new instance in its own scope, and starts on the thread pool.</summary>
    /// <param name="run">The occurrence, and the fencing token for your store.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the host stops, when this process loses its lease or the job, and by a progress timeout or a health check.
    /// </param>
    /// <returns>
    /// If it completes before the token is cancelled, the occurrence is done. Otherwise it is repeated: after an exception with backoffs of
    /// 1 to 10 s, and from the third in another process, if there is one where it does not fail. A process can also die just after
    /// the work, so that must be idempotent.
    /// </returns>
    Task ExecuteAsync(JobRun run, CancellationToken cancellationToken);
}

/// <summary>One attempt of a job. Its times are in UTC.</summary>
/// <param name="Occurrence">The time in the schedule. It is the same in each attempt, so use it instead of the clock.</param>
/// <param name="FencingToken">Above those of all earlier attempts of this job, also after a restore. Store it in 64 bits.</param>
/// <param name="Attempt">Counts the attempts of this occurrence, from 1. It also counts those that ended before they could begin.</param>
/// <param name="LastCompleted">The last occurrence that was completed; null at first. Any between it and this one were missed.</param>
public sealed record JobRun(DateTimeOffset Occurrence, long FencingToken, int Attempt = 1, DateTimeOffset? LastCompleted = null);

namespace RxRaft.Coordination;

/// <summary>The kinds of <see cref="Alarm"/> that the state machine <c>workers</c> raises at the leader.</summary>
public static class WorkerAlarms
{
    /// <summary>
    /// For 30 s, partitions of the named group of workers have had no owner, have hung, or have failed without progress. Or they are in a
    /// crash-loop backoff, because at least three of their owners in a row have crashed. Or a singleton service still runs, but its health
    /// check fails in all replicas.
    /// </summary>
    /// <remarks>
    /// Start a worker, or remove the cause that the logs of the workers name. If work hangs, restart the named process, or end its lease
    /// with <c>rxraft revoke</c>. Failing work counts as served again when it reports progress. Work that never reports progress counts as
    /// served after running for 3 minutes. Stop a process that is in a crash loop. A group whose last member has crashed is forgotten after
    /// an hour.
    /// </remarks>
    public static readonly AlarmKind PartitionsUnserved = new(nameof(PartitionsUnserved));

    /// <summary>The named job has not started within a minute of its time, or has not completed within its <c>MaxDuration</c>.</summary>
    /// <remarks>
    /// Start a process that has the job, or remove the cause that its log names. <c>rxraft jobs skip</c> cancels an attempt that hangs. If
    /// the attempt ignores the cancellation, restart the named process. If you have removed the job from your program, run
    /// <c>rxraft jobs remove</c>.
    /// </remarks>
    public static readonly AlarmKind JobOverdue = new(nameof(JobOverdue));

    /// <summary>
    /// The named job has lost an occurrence because of <c>MaxAttempts</c> or <c>StartingDeadline</c>. Or at least
    /// three attempts have thrown or timed out, over at least 30 s. Or three of its processes in a row have crashed.
    /// </summary>
    /// <remarks>
    /// <c>rxraft jobs history</c> names the error and the process. Remove the cause, and wait for the next attempt, or start one with
    /// <c>rxraft jobs run</c>. The alarm ends when an attempt completes, or with <c>rxraft jobs skip</c> for the lost occurrence. Pausing
    /// the job hides the alarm until the job is resumed.
    /// </remarks>
    public static readonly AlarmKind JobFailing = new(nameof(JobFailing));
}

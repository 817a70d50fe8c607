namespace RxRaft.Hosting;

/// <summary>The kinds of <see cref="Alarm"/> that the part <c>workers</c> raises at the leader.</summary>
public static class WorkerAlarms
{
    /// <summary>Partitions of the named group of workers have had no owner, have hung, or have failed without progress, for 30 s.</summary>
    /// <remarks>
    /// Start a worker, or remove the cause that the logs of the workers name. If work hangs, restart the named process, or end its lease
    /// with <c>rxraft revoke</c>. Failing work counts as served again when it reports progress, or, if it never does, when a run has
    /// lasted 3 minutes. A group whose last member has died is forgotten after an hour.
    /// </remarks>
    public static readonly AlarmKind PartitionsUnserved = new(nameof(PartitionsUnserved));

    /// <summary>The named job has not started within a minute of its time, or has not completed within its <c>maxDuration</c>.</summary>
    /// <remarks>
    /// Start a process that has the job, or remove the cause that its log names. If the run hangs, restart the named process. If you have
    /// removed the job from your program, or want to give up this occurrence, run <c>rxraft forget-job</c>.
    /// </remarks>
    public static readonly AlarmKind JobOverdue = new(nameof(JobOverdue));
}

namespace RxRaft.Coordination;

/// <summary>How a job is retried, how late it may start, and how long it may take. <c>AddJob</c> checks the ranges.</summary>
public sealed class JobOptions : WorkOptions
{
    /// <summary>The number of failed attempts after which an occurrence is given up. At least 1. Default: 10.</summary>
    /// <remarks>
    /// An attempt fails if it throws, if its progress timeout or its health check cancels it, or if its process crashes. An attempt that is
    /// cancelled for a shutdown or an outage of the cluster does not count. The default backoffs add up to 72 minutes.
    /// </remarks>
    public int MaxAttempts { get; set; } = 10;

    /// <summary>The wait after the first attempt that throws. It doubles with each further failure. At least 1 s. Default: 10 s.</summary>
    /// <remarks>If the next occurrence becomes due during the wait, the failed occurrence is given up, and the next one runs.</remarks>
    public TimeSpan MinBackoff { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest wait between two attempts. From <see cref="MinBackoff"/> to 366 days. Default: 30 minutes.</summary>
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromMinutes(30);

    /// <summary>How long after its scheduled time an attempt may still start. From 10 s to 366 days. Default: no limit.</summary>
    /// <remarks>
    /// After the deadline, the occurrence is skipped, or given up if it has begun. Both raise <see cref="WorkerAlarms.JobFailing"/>.
    /// See <c>startingDeadlineSeconds</c> in Kubernetes.
    /// </remarks>
    public TimeSpan? StartingDeadline { get; set; }

    /// <summary>
    /// If an occurrence has not ended this long after its first attempt began, <see cref="WorkerAlarms.JobOverdue"/> is raised. The attempt
    /// continues. From 1 s to 366 days. Default: the time to the next occurrence, but at least a minute and at most an hour.
    /// </summary>
    public TimeSpan? MaxDuration { get; set; }

    /// <summary>When the host stops, a running attempt has this long before its token is cancelled. 0 to 1 day. Default: 20 s.</summary>
    /// <remarks>
    /// The hosted services stop only after the grace period. It uses at most two thirds of the host's <c>ShutdownTimeout</c>, so that those
    /// services have time too. A lost lease cancels the token at once.
    /// </remarks>
    public TimeSpan GracePeriod { get; set; } = TimeSpan.FromSeconds(20);
}

/// <summary>What a process declares about a job. The cluster follows the definition of the job's owner.</summary>
/// <param name="TimeZone">Its id.</param>
internal sealed record JobDefinition(
    string Cron, string TimeZone, int MaxAttempts, TimeSpan MinBackoff, TimeSpan MaxBackoff, TimeSpan? StartingDeadline,
    TimeSpan? MaxDuration)
{
    public static readonly TimeSpan MaxTime = TimeSpan.FromDays(366);

    public static JobDefinition Create(JobSchedule schedule, JobOptions options) => new(
        schedule.Cron, ForeignNames.Clean(schedule.Zone.Id), options.MaxAttempts, options.MinBackoff, options.MaxBackoff,
        options.StartingDeadline, options.MaxDuration);

    public bool HasScheduleOf(JobDefinition other) => (Cron, TimeZone) == (other.Cron, other.TimeZone);

    /// <summary>Returns the time between the latest of so many failed attempts and the next one.</summary>
    public TimeSpan GetBackoff(int failures) => new Backoff(MinBackoff, MaxBackoff).GetDelay(failures);

    /// <returns>What to do; null if it is valid.</returns>
    public string? FindProblem() =>
        Cron is not { Length: <= CronSyntax.MaxLength } || Cron.AsSpan().ContainsAnyExceptInRange(' ', '~') ? "write its schedule in ASCII"
        : TimeZone != ForeignNames.Clean(TimeZone) ? "name its time zone"
        : MaxAttempts < 1 ? $"set {nameof(MaxAttempts)} to at least 1"
        : MinBackoff.TotalSeconds < 1 ? $"set {nameof(MinBackoff)} to at least 1 s"
        : MaxBackoff < MinBackoff || MaxBackoff > MaxTime ? $"set {nameof(MaxBackoff)} between {nameof(MinBackoff)} and 366 days"
        : StartingDeadline?.TotalSeconds < 10 || StartingDeadline > MaxTime ? $"set {nameof(StartingDeadline)} between 10 s and 366 days"
        : MaxDuration?.TotalSeconds < 1 || MaxDuration > MaxTime ? $"set {nameof(MaxDuration)} between 1 s and 366 days"
        : null;
}

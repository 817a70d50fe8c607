namespace RxRaft.Coordination;

/// <summary>Lets RxRaft detect work that hangs, or that catches its own errors. By default, only an exception is a failure.</summary>
public class WorkOptions
{
    /// <summary>
    /// Work that has not called <see cref="WorkContext.ReportProgress"/> for this time is cancelled, and counts as failed. From 1 s to 30
    /// days. Default: no limit.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    /// <remarks>
    /// Choose several times the longest iteration of the work. This is like the heartbeat timeout of Temporal's activities. Except in a
    /// job, the timeout keeps running after the work has returned, so work that returns fails and starts again. For a singleton service
    /// with <see cref="OnLeaseLost.Exit"/>, the timeout stops the host.
    /// </remarks>
    public TimeSpan? ProgressTimeout { get; set => field = WorkContext.CheckTimeout(value, nameof(ProgressTimeout)); }

    /// <summary>The name of a health check of this process. While the check is unhealthy, the work runs elsewhere. Default: none.</summary>
    /// <remarks>
    /// Use this for code that you cannot edit. The check runs every 5 s, and the work does not start before the first result. After two
    /// unhealthy results in a row, the process gives up its work until a result is healthy or degraded. No answer within 15 s counts as
    /// unhealthy. If the check fails in all processes, the work runs nowhere, which raises an alarm. The alarm is also raised if the check
    /// keeps moving the work. If no check has this name, <c>Join</c> or the start of the host throws an
    /// <see cref="InvalidOperationException"/>.
    /// <para>
    /// The check must pass while the work is not running, so do not name the check of a message bus that the work starts. A singleton
    /// service with <see cref="OnLeaseLost.Exit"/> keeps running while its check fails, until a standby has been healthy for 40 s of that
    /// time. Then its host stops.
    /// </para>
    /// </remarks>
    public string? HealthCheck { get; set; }

    /// <inheritdoc cref="MemberReport.StartsOnce"/>
    internal bool StartsOnce { get; set; }

    internal static T Create<T>(Action<T>? configure) where T : WorkOptions, new()
    {
        var options = new T();
        configure?.Invoke(options);
        return (T)options.MemberwiseClone();      // the caller may keep the first one
    }
}

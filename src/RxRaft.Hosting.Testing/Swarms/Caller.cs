namespace RxRaft.Testing;

/// <summary>Sends requests to one process, one after another or in a burst, and remembers how the last one has ended.</summary>
internal sealed class Caller(Site site, SwarmProcess process, RequestSource source)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Above the default <c>RequestTimeout</c>, so that the error of a request that times out is seen first.</summary>
    private static readonly TimeSpan MaxAnswerTime = TimeSpan.FromSeconds(15);

    /// <summary>After this time, a fault no longer excuses an exception of the application.</summary>
    private static readonly TimeSpan CalmTime = TimeSpan.FromMinutes(1);

    private readonly List<Task> pending = [];
    private Task? last;
    private TimeSpan sentAt, waitingSince;
    private int start;
    private bool hasSent;

    public SwarmProcess Process => process;

    public RequestSource Source => source;

    /// <summary>Whether it has sent a request, or would do so in one of the two releases.</summary>
    public bool IsSelected => hasSent || (process.IsDeployed && process.HoldsInAnyRelease(source.IsTarget));

    public bool IsActive => process.IsServing && source.IsTarget(process);

    public bool IsAnswered => last is { IsCompletedSuccessfully: true } && !IsOverdue;

    /// <summary>Whether requests of a burst are waiting, and still get answers.</summary>
    public bool IsDraining => pending.Count > 1 && !IsOverdue;

    /// <summary>Whether the last request has failed because of the cluster, and not within the application.</summary>
    public bool IsFailedByCluster => last?.Exception?.InnerException is RaftRequestException;

    public string Problem =>
        IsOverdue || last is null ? $"{process} has given no answer since {RunTrace.Format(waitingSince)}, with {pending.Count} waiting"
        : last.Exception?.InnerException is { } error ? $"{process} answers with {RunTrace.Format(error)}"
        : $"{process} cancels its requests";

    private TimeSpan Now => site.Cluster.ProtocolTime;

    private bool IsOverdue => pending is not [] && Now - waitingSince > MaxAnswerTime;

    public void Tick()
    {
        foreach (var answer in pending.Where(request => request.IsCompleted)) OnAnswer(answer);
        pending.RemoveAll(request => request.IsCompleted);
        if (start != process.StartCount)
        {
            start = process.StartCount;
            pending.Clear();
            last = null;
        }
        if (pending is [] && Now >= sentAt + Interval && IsActive && !site.IsQuiescing) Send();
    }

    public void Send()
    {
        sentAt = waitingSince = Now;
        hasSent = true;
        pending.Add(process.CallAsync(source.Send, new("requests")));
    }

    /// <summary>The test frameworks have no common type for it.</summary>
    private static bool IsAssertion(Exception error) =>
        error.GetType() is var type && (type.Namespace == "Xunit.Sdk" || type.Name.Contains("Assert", StringComparison.Ordinal));

    /// <summary>Also looks within a stream's exception, and within those of the application.</summary>
    private static bool IsRejectedForLevel(Exception? error) => error switch
    {
        null => false,
        RaftRequestException { Cause: RejectionCause.UnsupportedFeatureLevel } => true,
        AggregateException all => all.InnerExceptions.Any(IsRejectedForLevel),
        _ => IsRejectedForLevel(error.InnerException),
    };

    private void OnAnswer(Task answer)
    {
        last = answer;
        waitingSince = Now;
        if (answer.Exception?.InnerException is not { } error) return;

        if (IsAssertion(error))
            site.Trace.Fail(RuleKind.Safety, "the assertions of requests hold", Problem);
        else if (IsRejectedForLevel(error) && !site.HasLostData)
            site.Trace.Fail(RuleKind.Liveness, "requests use only what the active feature level has", Problem);
        else if (!IsFailedByCluster && process.IsServing && site.Incidents.TrueForAll(incident => incident.EndedAt < Now - CalmTime))
            site.Trace.Fail(RuleKind.Liveness, "requests succeed while nothing fails", Problem);
    }
}

using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Values of the tags of metrics and activities.</summary>
internal static class MetricTagValues
{
    public const string Applied = "applied";

    public const string LeaderTimeout = "leader_timeout", ConnectionRefused = "connection_refused", NoLeader = "no_leader",
        Undecided = "undecided", Transfer = "transfer";

    private const string NotLeader = "not_leader", Busy = "busy", Unknown = "unknown", Rejected = "rejected", Unavailable = "unavailable",
        SessionExpired = "session_expired", Cancelled = "cancelled", Stopped = "stopped", Failed = "failed", ResultLost = "result_lost";

    private const string Confirmed = "confirmed";

    /// <summary>All outcomes of a linearizable read.</summary>
    public static readonly string[] ReadOutcomes = [Confirmed, Failed, Cancelled];

    /// <summary>All reasons for a pre-vote and the election that follows it.</summary>
    public static readonly string[] CampaignReasons = [LeaderTimeout, ConnectionRefused, NoLeader, Undecided];

    /// <summary>All outcomes of a proposal.</summary>
    public static readonly string[] Outcomes =
        [Applied, NotLeader, Busy, Unknown, Rejected, Unavailable, SessionExpired, Cancelled, Stopped, Failed, ResultLost];

    /// <summary>Converts a name in Pascal case: <c>NotLeader</c> to <c>not_leader</c>.</summary>
    public static string ToSnakeCase(string name) => string.Concat(name.Select((character, index) =>
        char.IsAsciiLetterUpper(character) ? (index == 0 ? "" : "_") + char.ToLowerInvariant(character) : $"{character}"));

    /// <summary>The tag for the outcome of a proposal.</summary>
    public static string ForOutcome<TResult>(RequestOutcome<TResult> outcome) => outcome switch
    {
        RequestOutcome<TResult>.Applied => Applied,
        RequestOutcome<TResult>.NotLeader => NotLeader,
        RequestOutcome<TResult>.Busy => Busy,
        RequestOutcome<TResult>.Unknown => Unknown,
        RequestOutcome<TResult>.Rejected => Rejected,
        RequestOutcome<TResult>.SessionExpired => SessionExpired,
        RequestOutcome<TResult>.Failed => Failed,
        RequestOutcome<TResult>.ResultLost => ResultLost,
    };

    /// <summary>The tag for a read that has ended. An exception of the application's function is no failure of the cluster.</summary>
    public static string ForRead<T>(Task<T> read, Func<T, bool>? isConfirmed) => read switch
    {
        { IsCompletedSuccessfully: true } => isConfirmed is null || isConfirmed(read.Result) ? Confirmed : Failed,
        { IsCanceled: true } or { Exception.InnerException: OperationCanceledException or ObjectDisposedException } => Cancelled,
        { Exception.InnerException: RaftRequestException } => Failed,
        _ => Confirmed,
    };

    /// <summary>The tag for a proposal that threw an exception.</summary>
    public static string ForOutcome(Exception failure) => failure switch
    {
        RaftRequestException { Failure: RequestFailure.Rejected } => Rejected,
        RaftRequestException { Failure: RequestFailure.Unavailable } => Unavailable,
        RaftRequestException => Unknown,
        ResultLostException => ResultLost,
        OperationCanceledException => Cancelled,
        ObjectDisposedException => Stopped,
        _ => Failed,
    };
}

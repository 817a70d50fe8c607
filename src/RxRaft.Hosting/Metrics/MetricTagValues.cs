using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Values of the tags of metrics and activities.</summary>
internal static class MetricTagValues
{
    public const string Applied = "applied";

    private const string Unknown = "unknown", Rejected = "rejected";

    /// <summary>Converts a name in Pascal case: <c>NotLeader</c> to <c>not_leader</c>.</summary>
    public static string ToSnakeCase(string name) => string.Concat(name.Select((character, index) =>
        char.IsAsciiLetterUpper(character) ? (index == 0 ? "" : "_") + char.ToLowerInvariant(character) : $"{character}"));

    /// <summary>The tag for the outcome of a proposal.</summary>
    public static string ForOutcome<TResult>(RequestOutcome<TResult> outcome) => outcome switch
    {
        RequestOutcome<TResult>.Applied => Applied,
        RequestOutcome<TResult>.NotLeader => "not_leader",
        RequestOutcome<TResult>.Busy => "busy",
        RequestOutcome<TResult>.Unknown => Unknown,
        RequestOutcome<TResult>.Rejected => Rejected,
        RequestOutcome<TResult>.SessionExpired => "session_expired",
        RequestOutcome<TResult>.Failed => "failed",
        _ => throw Unreachable.Case(outcome),
    };

    /// <summary>The tag for a proposal that threw an exception.</summary>
    public static string ForOutcome(Exception failure) => failure switch
    {
        RaftRequestException { Outcome: RequestOutcome.Rejected } => Rejected,
        RaftRequestException => Unknown,
        OperationCanceledException => "cancelled",
        ObjectDisposedException => "stopped",
        _ => "failed",
    };
}

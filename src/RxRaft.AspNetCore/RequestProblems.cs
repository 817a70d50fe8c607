using System.Collections.Generic;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace RxRaft.AspNetCore;

/// <summary>The middleware that tells the callers of an application what has become of their commands and reads.</summary>
internal sealed partial class RequestProblems(RequestDelegate next, ILogger logger)
{
    private const string RepeatOnlyWithKey = "Repeat the request only if it has an idempotency key, and with the same one";
    private const string EarlierCommands = "The request has failed, but may have made a part of its changes. " + RepeatOnlyWithKey;

    /// <summary>Writes the problem details for a failed call.</summary>
    /// <param name="mayHaveEffect">Whether any command of the request may be applied.</param>
    public static Task Answer(HttpContext http, Exception failure, bool mayHaveEffect)
    {
        var (status, outcome, detail) = Describe(failure);
        if (mayHaveEffect && failure is RaftRequestException { IsRetrySafe: true }) (outcome, detail) = ("Unknown", EarlierCommands);

        var members = new Dictionary<string, object?> { ["outcome"] = outcome };
        if (failure is RaftRequestException { Failure: RequestFailure.Rejected, Cause: var cause }) members["cause"] = cause.ToString();
        http.Response.Clear();
        http.Response.Headers.CacheControl = "no-store";
        return Problems.Create(status, detail, members).ExecuteAsync(http);
    }

    public async Task InvokeAsync(HttpContext http)
    {
        using var scope = CallerScope.Begin();
        http.Features.Set(scope);
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException or ResultLostException && !http.Response.HasStarted)
        {
            LogFailure(logger, http.Request.Method, http.Request.Path, Describe(failure).Status, DescribeForLog(failure));
            await Answer(http, failure, scope.MayHaveEffect).ConfigureAwait(false);
        }
    }

    private static (int Status, string Outcome, string Detail) Describe(Exception failure) => failure switch
    {
        ResultLostException => (Status409Conflict, "Applied",
            "The change was made, but its result is not available. Do not repeat it: read the current state"),
        RaftRequestException { Cause: RejectionCause.TooLarge } =>
            (Status413PayloadTooLarge, "Rejected", "The request is too large, and has changed no replicated data"),
        RaftRequestException { Cause: RejectionCause.IdempotencyKeyExpired } => (Status409Conflict, "Unknown",
            "The request is too old for its idempotency key, and may have been applied before. Do not repeat it: read the current state"),
        RaftRequestException { Cause: RejectionCause.IdempotencyKeyReused } => (Status422UnprocessableEntity, "Rejected",
            "The idempotency key belongs to an earlier request with other content. Repeat that one exactly, "
            + "or use a new key for a new operation"),
        RaftRequestException { Cause: RejectionCause.InvalidValue or RejectionCause.UnknownMember or RejectionCause.ConditionFailed } =>
            (Status422UnprocessableEntity, "Rejected", "The request is not possible as it is, and has changed no replicated data"),
        RaftRequestException { IsRetrySafe: true, Failure: var outcome } =>
            (Status503ServiceUnavailable, $"{outcome}", "The service cannot serve this request now, and it has changed no replicated data"),
        _ => (Status503ServiceUnavailable, "Unknown",
            "The outcome is unknown. A change may have been made, or still be made later. " + RepeatOnlyWithKey),
    };

    /// <remarks>The message of a failed query may quote its argument, or the state.</remarks>
    private static string DescribeForLog(Exception failure) =>
        failure is RaftRequestException { Cause: not RejectionCause.Unspecified and var cause } && !FailureText.HasNoData(failure)
            ? $"Rejected with the cause {cause}, whose message may quote data"
            : FailureText.GetMessage(failure);

    [LoggerMessage(1, LogLevel.Warning, "{Method} {Path} is answered with {Status}: {Problem}", EventName = "RaftRequestFailed")]
    private static partial void LogFailure(ILogger logger, string method, PathString path, int status, string problem);
}

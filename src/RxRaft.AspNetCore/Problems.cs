using System.Collections.Generic;
using System.Text.Json;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace RxRaft.AspNetCore;

/// <summary>Turns failures into problem details (RFC 9457).</summary>
internal static class Problems
{
    public static IResult Create(int status, string detail, IDictionary<string, object?>? extensions = null) =>
        new ProblemResult(TypedResults.Problem(detail, statusCode: status, extensions: extensions));

    /// <summary>An endpoint filter that answers failed requests.</summary>
    public static async ValueTask<object?> CatchAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        context.HttpContext.Response.Headers.CacheControl = "no-store";
        try
        {
            return await next(context).ConfigureAwait(false);
        }
        catch (BadHttpRequestException failure)
        {
            return Create(failure.StatusCode, failure.Message);
        }
        catch (RaftRequestException failure) when (!context.HttpContext.Response.HasStarted)
        {
            var extensions = new Dictionary<string, object?>();
            if (failure.Cause != RejectionCause.Unspecified) extensions["cause"] = failure.Cause.ToString();
            return Create(GetStatus(failure), failure.Message, extensions);
        }
    }

    private static int GetStatus(RaftRequestException failure) => failure.Failure switch
    {
        RequestFailure.Rejected when failure.Cause == RejectionCause.InvalidValue => Status400BadRequest,
        RequestFailure.Rejected when failure.Cause == RejectionCause.UnknownMember => Status404NotFound,
        RequestFailure.Rejected => Status409Conflict,
        RequestFailure.Unavailable => Status503ServiceUnavailable,
        RequestFailure.Unknown or _ => Status504GatewayTimeout,          // also the failures of a newer leader
    };

    /// <summary>A native application has no JSON contract for problems, unless it calls <c>AddProblemDetails</c>.</summary>
    private sealed class ProblemResult(ProblemHttpResult usual) : IResult, IStatusCodeHttpResult
    {
        public int? StatusCode => usual.StatusCode;

        public Task ExecuteAsync(HttpContext http) =>
            !JsonSerializer.IsReflectionEnabledByDefault && http.RequestServices.GetService<IProblemDetailsService>() is null
                ? Results.Json(usual.ProblemDetails, EndpointJson.Default.ProblemDetails, usual.ContentType, StatusCode).ExecuteAsync(http)
                : usual.ExecuteAsync(http);
    }
}

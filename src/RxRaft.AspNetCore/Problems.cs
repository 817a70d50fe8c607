using System.Collections.Generic;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace RxRaft.AspNetCore;

/// <summary>Turns failures into problem details (RFC 9457).</summary>
internal static class Problems
{
    public static IResult Create(int status, string detail) => Results.Problem(detail, statusCode: status);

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
        catch (RaftOperationException failure) when (!context.HttpContext.Response.HasStarted)
        {
            var extensions = new Dictionary<string, object?>();
            if (failure.Cause is { } cause) extensions["cause"] = cause.ToString();
            return Results.Problem(failure.Message, statusCode: GetStatus(failure.Failure), extensions: extensions);
        }
    }

    private static int GetStatus(RaftOperationFailure failure) => failure switch
    {
        RaftOperationFailure.Invalid => Status400BadRequest,
        RaftOperationFailure.NotMember => Status404NotFound,
        RaftOperationFailure.Rejected => Status409Conflict,
        RaftOperationFailure.Unavailable => Status503ServiceUnavailable,
        RaftOperationFailure.Unknown or _ => Status504GatewayTimeout,          // also the failures of a newer leader
    };
}

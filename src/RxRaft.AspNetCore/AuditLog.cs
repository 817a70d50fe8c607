using System.Net;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Logging;

namespace RxRaft.AspNetCore;

/// <summary>Logs who has changed the cluster or read its data through the endpoints for operators, and with which outcome.</summary>
internal sealed partial class AuditLog(ILoggerFactory loggers) : IEndpointFilter
{
    private readonly ILogger logger = loggers.CreateExceptionSafeLogger("RxRaft.Audit");

    /// <remarks>A policy may also accept a caller without a name, such as one with a token.</remarks>
    public static string GetAuthor(HttpRequest request)
    {
        var name = ForeignNames.Clean(request.HttpContext.User.Identity?.Name ?? "an operator");
        return request.HttpContext.Connection.RemoteIpAddress is { } address
            ? $"{name} at {(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}"
            : name;
    }

    public static void RecordBody(HttpRequest request, object? body) => request.HttpContext.Items[typeof(AuditLog)] = body;

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var outcome = "done";
        try
        {
            var result = await next(context).ConfigureAwait(false);

            // Logged at the start, because an incomplete download also reveals data.
            if (result is PushStreamHttpResult) outcome = "download started";
            return result;
        }
        catch (Exception failure)
        {
            // Not its message, which can quote a setting.
            outcome = failure is BadHttpRequestException or RaftRequestException { IsRetrySafe: true } ? "refused" : "outcome unknown";
            throw;
        }
        finally
        {
            var (request, body) = (context.HttpContext.Request, context.HttpContext.Items[typeof(AuditLog)]);
            var (author, text) = (GetAuthor(request), ForeignNames.Clean($"{request.Method} {request.Path} {body}".TrimEnd()));
            LogRequest(author, text, outcome);
        }
    }

    [LoggerMessage(4, LogLevel.Warning, "{Client} at {Address} was refused, because it is not an operator", EventName = "OperatorRefused")]
    public partial void LogStranger(string client, IPAddress? address);

    [LoggerMessage(3, LogLevel.Information, "{Author} has requested {Request}: {Outcome}", EventName = "OperatorRequest")]
    private partial void LogRequest(string author, string request, string outcome);
}

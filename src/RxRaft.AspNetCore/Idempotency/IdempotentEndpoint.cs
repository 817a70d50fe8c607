using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Runs an endpoint with the key of its request. It follows the IETF's draft on the header <c>Idempotency-Key</c>.</summary>
/// <remarks>It is no endpoint filter, because a filter runs after the body has been read.</remarks>
internal sealed class IdempotentEndpoint(RequestDelegate next)
{
    private static readonly string NoKey =
        $"Send one header Idempotency-Key with 1 to {IdempotencyHeader.MaxLength} printable ASCII characters, such as a new UUID. "
        + "Send the same value when you repeat the request";

    public Task InvokeAsync(HttpContext http)
    {
        var method = http.Request.Method;
        if (HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method)) return next(http);

        return IdempotencyHeader.Parse(http.Request.Headers[IdempotencyHeader.Name]) is { } key
            ? RunAsync(http, key)
            : Problems.Create(StatusCodes.Status400BadRequest, NoKey).ExecuteAsync(http);
    }

    private async Task RunAsync(HttpContext http, string key)
    {
        // UseRaftProblems may have begun a scope, and must then see the commands.
        var outer = http.Features.Get<CallerScope>() is { } begun && begun == CallerScope.Current ? begun : null;
        using var own = outer is null ? CallerScope.Begin() : null;
        var scope = outer ?? own!;
        http.Features.Set(scope);

        var text = RequestDigests.ComputeKey(http, key);
        scope.Key = new(text) { Fingerprint = await RequestDigests.ComputeFingerprintAsync(http.Request).ConfigureAwait(false) };
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.IdempotencyKeyReused && !http.Response.HasStarted)
        {
            await RequestProblems.Answer(http, failure, scope.MayHaveEffect).ConfigureAwait(false);
        }
        finally
        {
            scope.Key = null;       // the commands of middleware belong to each repetition
        }
    }
}

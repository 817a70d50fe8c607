using System.Linq;
using Microsoft.AspNetCore.Http;
using RxRaft;
using RxRaft.AspNetCore;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Protects endpoints against repeated requests, with the header <c>Idempotency-Key</c>.</summary>
public static class RaftIdempotencyExtensions
{
    /// <summary>Requires the header <c>Idempotency-Key</c>, and makes it the key of the commands that the endpoint proposes.</summary>
    /// <param name="builder">An endpoint, a group, or the controllers. Requests with GET, HEAD or OPTIONS need no key.</param>
    /// <remarks>
    /// <para>
    /// A repeated request runs the endpoint again, but each of its commands gets its first result. The key is any text of up to 255
    /// characters, with or without quotes. It counts only for the same user, method and route. A request without a valid key gets 400.
    /// One that reuses a key for another path, query or body gets 422.
    /// </para>
    /// <para>
    /// The key protects one command of each type, which must be proposed before the endpoint returns. A second one of that type throws an
    /// <see cref="InvalidOperationException"/>, unless it has a key of its own: see <see cref="GetIdempotencyKey"/>. So does
    /// <c>ProposeInOrder</c>. Locks, settings and other systems do not get the key.
    /// </para>
    /// </remarks>
    public static TBuilder RequireIdempotencyKey<TBuilder>(this TBuilder builder) where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Add(static endpoint =>
        {
            // An endpoint and its group may both ask for it.
            if (endpoint.RequestDelegate is not { } next || endpoint.Metadata.OfType<IdempotentEndpoint>().Any()) return;

            var guarded = new IdempotentEndpoint(next);
            endpoint.Metadata.Add(guarded);
            endpoint.RequestDelegate = guarded.InvokeAsync;
        });
        return builder;
    }

    /// <summary>Returns a key for one of several commands of the same type that a request proposes.</summary>
    /// <param name="http">A request to an endpoint with <see cref="RequireIdempotencyKey"/>.</param>
    /// <param name="step">Unique in the request, and the same in each repetition, such as the position of an item in the body.</param>
    /// <exception cref="InvalidOperationException">The request has no key.</exception>
    public static RequestKey GetIdempotencyKey(this HttpContext http, string step)
    {
        ArgumentNullException.ThrowIfNull(http);
        ArgumentException.ThrowIfNullOrEmpty(step);
        return http.Features.Get<CallerScope>() is { Key: not null } scope
            ? scope.GetKey($"step/{step}")
            : throw new InvalidOperationException("Call RequireIdempotencyKey() for this endpoint. A GET has no idempotency key");
    }
}

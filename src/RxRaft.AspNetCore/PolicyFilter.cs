using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.AspNetCore;

/// <summary>Lets only those requests pass that meet an authorization policy.</summary>
/// <param name="policy">Null disables the endpoint.</param>
/// <remarks>
/// <c>RequireAuthorization</c> is not enough: <c>AllowAnonymous</c> on an enclosing group turns it off, and its answers have no body.
/// </remarks>
internal sealed class PolicyFilter(string? name, AuthorizationPolicy? policy) : IEndpointFilter
{
    /// <summary>Timers cannot wait for more than 49 days.</summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(30);

    /// <exception cref="InvalidOperationException">There is no policy with this name.</exception>
    public static PolicyFilter Create(IServiceProvider services, string? name) => new(name, name is null
        ? null
        : services.GetService<IAuthorizationPolicyProvider>()?.GetPolicyAsync(name).GetAwaiter().GetResult()
            ?? throw new InvalidOperationException(
                $"There is no authorization policy '{name}': add it with AddAuthorizationBuilder().AddPolicy"));

    /// <summary>Returns what <c>RequireAuthorization</c> demands of an endpoint; null if it demands nothing.</summary>
    public static async Task<PolicyFilter?> FindRequiredAsync(HttpContext http, EndpointMetadataCollection metadata)
    {
        var data = metadata.GetOrderedMetadata<IAuthorizeData>();
        if (data.Count == 0 || metadata.GetMetadata<IAllowAnonymous>() is not null) return null;

        var provider = http.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>();
        var combined = await AuthorizationPolicy.CombineAsync(provider, data, metadata.GetOrderedMetadata<AuthorizationPolicy>())
            .ConfigureAwait(false);
        return new(data[0].Policy ?? "of the status", combined);
    }

    /// <summary>Returns the application's fallback policy; null if it has none, or the endpoint is exempt from it.</summary>
    public static async Task<PolicyFilter?> FindFallbackAsync(HttpContext http, EndpointMetadataCollection metadata)
    {
        if (metadata.GetMetadata<IAllowAnonymous>() is not null) return null;
        if (http.RequestServices.GetService<IAuthorizationPolicyProvider>() is not { } provider) return null;

        return await provider.GetFallbackPolicyAsync().ConfigureAwait(false) is { } fallback ? new("FallbackPolicy", fallback) : null;
    }

    /// <summary>Returns how long the credentials of a request stay valid. It is authorized only once, however long it lasts.</summary>
    public static TimeSpan GetLifetime(HttpContext http, TimeProvider time) =>
        http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Properties?.ExpiresUtc - time.GetUtcNow() is { } left
            ? new(Math.Clamp(left.Ticks, 0, MaxLifetime.Ticks))
            : Timeout.InfiniteTimeSpan;

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        if (policy is null)
            return Problems.Create(StatusCodes.Status403Forbidden,
                $"This endpoint is disabled: pass an {nameof(RaftEndpointOptions.OperatorPolicy)} to MapRaft, or use AddOperatorServer");

        var http = context.HttpContext;
        var result = await EvaluateAsync(http, policy).ConfigureAwait(false);
        if (result.Succeeded) return await next(context).ConfigureAwait(false);
        if (!result.Challenged || await FindSchemeAsync(http, policy).ConfigureAwait(false) is not { } scheme)
            return Problems.Create(StatusCodes.Status403Forbidden, $"The caller does not meet the authorization policy '{name}'");

        await http.ChallengeAsync(scheme).ConfigureAwait(false);        // sets WWW-Authenticate
        return http.Response.HasStarted
            ? Results.Empty
            : Problems.Create(StatusCodes.Status401Unauthorized, "The request has no valid credentials");
    }

    /// <summary>Returns whether a request would pass, and does not answer it.</summary>
    public async Task<bool> AllowsAsync(HttpContext http) =>
        policy is not null && (await EvaluateAsync(http, policy).ConfigureAwait(false)).Succeeded;

    private static async Task<PolicyAuthorizationResult> EvaluateAsync(HttpContext http, AuthorizationPolicy policy)
    {
        var evaluator = http.RequestServices.GetRequiredService<IPolicyEvaluator>();
        var authentication = await evaluator.AuthenticateAsync(policy, http).ConfigureAwait(false);
        return await evaluator.AuthorizeAsync(policy, authentication, http, resource: http).ConfigureAwait(false);
    }

    private static async Task<string?> FindSchemeAsync(HttpContext http, AuthorizationPolicy policy) =>
        policy.AuthenticationSchemes is [var first, ..] ? first
        : http.RequestServices.GetService<IAuthenticationSchemeProvider>() is { } schemes
            ? (await schemes.GetDefaultChallengeSchemeAsync().ConfigureAwait(false))?.Name
        : null;
}

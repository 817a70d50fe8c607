using System.Linq;
using System.Runtime.CompilerServices;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.AspNetCore;

/// <summary>Authorizes requests for the status and the dashboard.</summary>
/// <remarks>
/// What the application has chosen for them decides: a <see cref="RaftEndpointOptions.StatusPolicy"/>, <c>RequireAuthorization</c>, or its
/// fallback policy. Without any of these, they are open in Development, and elsewhere need the operator or data policy.
/// </remarks>
internal sealed class StatusAccess
{
    private const string NoPolicy = "Outside Development, the status and the dashboard need a policy: pass an "
        + $"{nameof(RaftEndpointOptions.OperatorPolicy)} or a {nameof(RaftEndpointOptions.StatusPolicy)} to MapRaft, "
        + "or use AddOperatorServer";

    /// <summary>The rules of the status in each web application. Its dashboard shows the same, and must not be open by mistake.</summary>
    /// <remarks>Not for each node, because the server for operators is a second application with rules of its own.</remarks>
    private static readonly ConditionalWeakTable<EndpointDataSource, StatusAccess> OfStatus = [];

    private readonly EndpointDataSource routes;
    private readonly bool isDevelopment;
    private readonly PolicyFilter? statusPolicy;
    private readonly PolicyFilter[] dataPolicies;

    /// <summary>What <c>RequireAuthorization</c> has added to the status or to a group around it.</summary>
    private EndpointMetadataCollection metadata = EndpointMetadataCollection.Empty;

    /// <exception cref="InvalidOperationException">A named policy does not exist.</exception>
    public StatusAccess(IServiceProvider services, RaftEndpointOptions options)
    {
        routes = services.GetRequiredService<EndpointDataSource>();
        isDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        statusPolicy = options.StatusPolicy is { } own ? PolicyFilter.Create(services, own) : null;
        string?[] names = [options.OperatorPolicy, options.DataPolicy];
        dataPolicies = [.. names.OfType<string>().Distinct().Select(name => PolicyFilter.Create(services, name))];
    }

    /// <summary>Lets the dashboards of this application follow the rules of its status.</summary>
    public void ShareWithDashboards(EndpointMetadataCollection statusMetadata)
    {
        metadata = statusMetadata;
        OfStatus.AddOrUpdate(routes, this);
    }

    public ValueTask<object?> FilterStatusAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        FilterAsync(context, next, dataPolicies);

    /// <remarks>
    /// A <c>preStop</c> hook has no credentials, and stops its pod after any answer. So unless the application has chosen otherwise,
    /// everybody may wait for the status code.
    /// </remarks>
    public async ValueTask<object?> FilterProbeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (await FindChosenPolicyAsync(http).ConfigureAwait(false) is { } chosen)
            return await chosen.InvokeAsync(context, next).ConfigureAwait(false);
        if (isDevelopment || await MeetsAnyAsync(http, dataPolicies).ConfigureAwait(false))
            return await next(context).ConfigureAwait(false);

        var answer = await Problems.CatchAsync(context, next).ConfigureAwait(false);
        return Results.StatusCode((answer as IStatusCodeHttpResult)?.StatusCode ?? StatusCodes.Status200OK);
    }

    /// <remarks>It looks for the status at each request, because <c>MapRaft</c> may be called after <c>MapRaftDashboard</c>.</remarks>
    public async ValueTask<object?> FilterDashboardAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        if (statusPolicy is not null || !OfStatus.TryGetValue(routes, out var status))
            return await FilterAsync(context, next, dataPolicies).ConfigureAwait(false);

        var required = await PolicyFilter.FindRequiredAsync(context.HttpContext, status.metadata).ConfigureAwait(false);
        var guarded = required is null ? next : passed => required.InvokeAsync(passed, next);
        if (status.statusPolicy is { } named) return await named.InvokeAsync(context, guarded).ConfigureAwait(false);
        if (required is not null) return await guarded(context).ConfigureAwait(false);

        return await FilterAsync(context, next, [.. dataPolicies, .. status.dataPolicies]).ConfigureAwait(false);
    }

    private static async Task<bool> MeetsAnyAsync(HttpContext http, PolicyFilter[] policies)
    {
        foreach (var policy in policies)
            if (await policy.AllowsAsync(http).ConfigureAwait(false))
                return true;
        return false;
    }

    private async ValueTask<object?> FilterAsync(
        EndpointFilterInvocationContext context, EndpointFilterDelegate next, PolicyFilter[] defaults)
    {
        var http = context.HttpContext;
        if (await FindChosenPolicyAsync(http).ConfigureAwait(false) is { } chosen)
            return await chosen.InvokeAsync(context, next).ConfigureAwait(false);
        if (isDevelopment) return await next(context).ConfigureAwait(false);
        if (defaults is not [var first, .. var others]) return Problems.Create(StatusCodes.Status403Forbidden, NoPolicy);
        if (await MeetsAnyAsync(http, others).ConfigureAwait(false)) return await next(context).ConfigureAwait(false);

        // The first policy explains a refusal.
        return await first.InvokeAsync(context, next).ConfigureAwait(false);
    }

    private async Task<PolicyFilter?> FindChosenPolicyAsync(HttpContext http)
    {
        if (statusPolicy is not null) return statusPolicy;

        var own = http.GetEndpoint()!.Metadata;
        return await PolicyFilter.FindRequiredAsync(http, own).ConfigureAwait(false)
            ?? await PolicyFilter.FindFallbackAsync(http, own).ConfigureAwait(false);
    }
}

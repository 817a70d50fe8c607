using Microsoft.AspNetCore.Authentication;
using OpenTelemetry.Metrics;
using FlagNode = RxRaft.RaftNode<System.Collections.Immutable.ImmutableDictionary<string, bool>, FeatureFlags.SetFlag, bool>;

namespace FeatureFlags;

/// <summary>One replica of the service. Every replica serves every request.</summary>
internal static class FlagService
{
    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("RxRaft").AddPrometheusExporter());
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Flags());
        builder.Services.AddHealthChecks().AddRaftLiveness().AddRaftReadiness();
        builder.Services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, TokenAuthentication>("token", null);
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireRole("operator"));
        builder.Services.AddOpenApi();

        var app = builder.Build();
        app.UseRaftProblems();
        app.MapRaft(new() { OperatorPolicy = "operators" });
        app.MapRaftDashboard();
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapPrometheusScrapingEndpoint();
        app.MapOpenApi();

        var flags = app.MapGroup("/flags");
        flags.MapGet("", async (FlagNode node, bool stale = false) =>
            stale ? node.ReadStale().State : await node.ReadAsync(all => all));
        flags.MapPut("{name:maxlength(100)}", async (FlagNode node, string name, bool on) =>
            await node.ProposeAsync(new(name, on)) ? Results.NoContent() : Results.Created()).RequireAuthorization("operators");
        flags.MapDelete("{name:maxlength(100)}", async (FlagNode node, string name) =>
            await node.ProposeAsync(new(name, null)) ? Results.NoContent() : Results.NotFound()).RequireAuthorization("operators");
        return app;
    }
}

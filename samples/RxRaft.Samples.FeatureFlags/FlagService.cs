using Microsoft.AspNetCore.Authentication;
using OpenTelemetry.Metrics;
using RxRaft;

namespace FeatureFlags;

/// <summary>One replica of the service. Every replica serves every request.</summary>
internal static class FlagService
{
    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("RxRaft").AddPrometheusExporter());
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new FlagStore());
        builder.Services.AddHealthChecks().AddRaftLiveness().AddRaftReadiness();
        builder.Services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, TokenAuthentication>("token", null);
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireRole("operator"));
        builder.Services.AddAuthorizationBuilder().AddPolicy("anybody", policy => policy.RequireAssertion(_ => true));
        builder.Services.AddOpenApi();

        var app = builder.Build();
        app.UseRaftProblems();
        app.MapRaft(new() { OperatorPolicy = "operators", StatusPolicy = "anybody" });      // a browser sends no token
        app.MapRaftDashboard();
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapPrometheusScrapingEndpoint();
        app.MapOpenApi();

        var flags = app.MapGroup("/flags");
        flags.MapGet("", async (IRaftClient<Flags> store, bool stale = false) =>
            (stale ? (await store.ReadStaleStateAsync()).State : await store.ReadStateAsync()).ByName);

        var changes = flags.MapGroup("").RequireAuthorization("operators");
        changes.MapPut("{name:maxlength(100)}", async (IRaftClient<Flags> store, string name, bool on) =>
            await store.ProposeAsync(new SetFlag(name, on)) ? Results.NoContent() : Results.Created());
        changes.MapDelete("{name:maxlength(100)}", async (IRaftClient<Flags> store, string name) =>
            await store.ProposeAsync(new DeleteFlag(name)) ? Results.NoContent() : Results.NotFound());
        return app;
    }
}

using System.Net;
using System.Net.Http;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Tool;

/// <summary>Access to the status and the dashboard. The caller meets the policy "allow", and not the policy "deny".</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class StatusAccessTests : IDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://{FreePorts.GetEndPoint()}"),
    };

    public void Dispose() => http.Dispose();

    [Theory]
    [InlineData("Production", null, null, null, false), InlineData("Staging", null, null, null, false)]
    [InlineData("Production", "deny", null, null, false), InlineData("Production", "allow", null, null, true)]
    [InlineData("Production", "deny", "allow", null, true), InlineData("Production", "allow", "deny", null, true)]
    [InlineData("Production", "deny", null, "allow", true), InlineData("Production", "allow", null, "deny", false)]
    [InlineData("Development", null, null, null, true), InlineData("Development", "deny", null, null, true)]
    [InlineData("Development", null, null, "deny", false)]
    public async Task Outside_Development_both_need_a_policy(string environment, string? operators, string? data, string? status, bool sees)
    {
        await using var app = Create(environment);
        app.MapRaftDashboard();
        app.MapRaft(new() { OperatorPolicy = operators, DataPolicy = data, StatusPolicy = status });

        await AssertAccessAsync(app, sees);
    }

    [Fact]
    public async Task Dashboard_alone_is_closed_and_names_the_remedy()
    {
        await using var app = Create(Environments.Production);
        app.MapRaftDashboard();
        await app.StartAsync();

        using var page = await http.GetAsync("/raft/dashboard");

        Assert.Equal(HttpStatusCode.Forbidden, page.StatusCode);
        Assert.Contains("StatusPolicy", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false), InlineData(false, true), InlineData(true, false), InlineData(true, true)]
    public async Task Authorization_of_the_application_counts_as_a_policy_unless_it_is_turned_off(bool isFallback, bool isAnonymous)
    {
        await using var app = Create(
            Environments.Production, policies => policies.SetFallbackPolicy(isFallback ? CreatePolicy(isMet: true) : null));
        var group = app.MapGroup("");
        if (!isFallback) group.RequireAuthorization("allow");
        if (isAnonymous) group.AllowAnonymous();
        group.MapRaft();
        group.MapRaftDashboard();

        await AssertAccessAsync(app, sees: !isAnonymous);
    }

    [Theory]
    [InlineData(null, false), InlineData("deny", false), InlineData("allow", true)]
    public async Task Probe_answers_everybody_and_explains_only_to_those_who_see_the_status(string? operators, bool explains)
    {
        await using var app = Create(Environments.Production);
        app.MapRaft(new() { OperatorPolicy = operators });
        await app.StartAsync();
        await app.Services.GetRequiredService<IRaftClient<FeatureFlags.Flags>>().ReadStateAsync();

        using var answer = await http.GetAsync("/raft/can-stop");

        Assert.Equal(HttpStatusCode.Conflict, answer.StatusCode);       // it is the only voter
        Assert.Equal(explains, await answer.Content.ReadAsStringAsync() != "");
    }

    private static AuthorizationPolicy CreatePolicy(bool isMet) => new AuthorizationPolicyBuilder().RequireAssertion(_ => isMet).Build();

    private async Task AssertAccessAsync(WebApplication app, bool sees)
    {
        await app.StartAsync();
        foreach (var path in new[] { "/raft", "/raft/dashboard", "/raft/dashboard/dashboard.js" })
        {
            using var answer = await http.GetAsync(path);
            Assert.Equal((path, sees ? HttpStatusCode.OK : HttpStatusCode.Forbidden), (path, answer.StatusCode));
        }
    }

    private WebApplication Create(string environment, Action<AuthorizationBuilder>? authorize = null)
    {
        var address = FreePorts.GetEndPoint();
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = environment });
        builder.WebHost.UseKestrelCore().UseUrls($"{http.BaseAddress}");
        string[] settings = ["Cluster=test", "AllowInMemoryStorage=true", "Id=1", $"Listen={address}", $"Peers:1={address}"];
        builder.Services.AddRouting().AddRaft(new ConfigurationBuilder().AddCommandLine(settings).Build())
            .AddStateMachine(new FeatureFlags.FlagStore());
        var policies = builder.Services.AddAuthorization().AddAuthorizationBuilder()
            .AddPolicy("allow", CreatePolicy(isMet: true))
            .AddPolicy("deny", CreatePolicy(isMet: false));
        authorize?.Invoke(policies);
        return builder.Build();
    }
}

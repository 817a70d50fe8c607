using System.Linq;
using System.Net.Http;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Tool;

/// <summary>The endpoints of MapRaft: permissions, problem details and their description.</summary>
public sealed class EndpointTests(SingleReplica fixture) : IClassFixture<SingleReplica>
{
    private static readonly string[] Restricted =
        ["PUT members/2", "DELETE members/2", "PUT leader", "PUT snapshot", "PUT outbox", "GET backup", "PUT bootstrap"];

    private readonly HttpClient http = fixture.Replicas.Http;
    private readonly string url = fixture.Replicas.GetUrl(S1), otherUrl = $"http://{FreePorts.GetEndPoint()}";

    [Theory]
    [InlineData("PUT members/two", "", 400, "The id is 'two'")]
    [InlineData("PUT members/0", "", 400, "start at 1")]
    [InlineData("PUT members/2", "{", 400, "send JSON like")]
    [InlineData("PUT members/2", """{"voter":false}""", 400, "$.voter")]
    [InlineData("PUT members/2", """{"address":"host"}""", 400, "a colon and a port")]
    [InlineData("PUT members/2", """{"address":"0.0.0.0:7000"}""", 400, "0.0.0.0:7000")]
    [InlineData("GET backup?stale=maybe", "", 400, "true or false")]
    [InlineData("DELETE members/2", "", 404, "S2 is not a member")]
    [InlineData("PUT leader", """{"id":2}""", 404, "S2 is not a member")]
    [InlineData("DELETE members/1", "", 409, "at least one voter")]
    [InlineData("PUT leader", "", 409, "No other voter")]
    public Task Failure_is_a_problem_with_its_status_code(string request, string body, int status, string detail) =>
        AssertProblem(url, request, status, detail, body);

    [Fact]
    public async Task Rejection_names_its_cause_for_programs()
    {
        using var response = await http.DeleteAsync($"{url}/raft/members/1");

        var problem = await response.Content.ReadFromJsonAsync<ProblemDetails>();
        Assert.Equal(nameof(RejectionCause.InvalidRequest), $"{problem!.Extensions["cause"]}");
    }

    [Fact]
    public Task Long_body_is_not_read() => AssertProblem(url, "PUT leader", 413, "4096 bytes", new(' ', 5000));

    [Fact]
    public async Task Wrong_token_is_challenged()
    {
        foreach (var request in Restricted) await AssertProblem(url, request, 401, "no valid credentials", token: "wrong");
    }

    [Fact]
    public async Task Policy_for_the_status_opens_nothing_else()
    {
        await using var app = CreateWaitingNode();
        app.MapRaft(new() { StatusPolicy = "allow" });
        await app.StartAsync();

        foreach (var request in Restricted) await AssertProblem(otherUrl, request, 403, "disabled");
        Assert.Null((await http.GetFromJsonAsync<ClusterStatus>($"{otherUrl}/raft"))!.Leader);
    }

    [Fact]
    public async Task Policies_hold_inside_an_anonymous_group()
    {
        await using var app = CreateWaitingNode();
        app.MapGroup("").AllowAnonymous().MapRaft(new() { OperatorPolicy = "deny", StatusPolicy = "deny" });
        await app.StartAsync();

        foreach (var request in Restricted.Append("GET ")) await AssertProblem(otherUrl, request, 403, "'deny'");
    }

    [Fact]
    public async Task Node_without_a_leader_answers_503()
    {
        await using var app = CreateWaitingNode();
        app.MapRaft(new() { OperatorPolicy = "allow" });
        await app.StartAsync();

        await AssertProblem(otherUrl, "DELETE members/2", 503, "no leader");
        await AssertProblem(otherUrl, "GET backup?stale=true", 503, "cannot take a backup");
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Backup_that_is_not_read_fails_and_does_not_hold_the_shutdown()
    {
        var address = FreePorts.GetEndPoint();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(otherUrl).ConfigureKestrel(server => server.Limits.MinResponseDataRate = null);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromHours(1));
        builder.Configuration.AddCommandLine(["Raft:Cluster=test", "Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}"]);
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Services.AddRouting().AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(ListStateMachine.Instance);
        builder.Services.AddAuthorization().AddAuthorizationBuilder().AddPolicy("allow", policy => policy.RequireAssertion(_ => true));
        await using var app = builder.Build();
        app.MapRaft(new() { OperatorPolicy = "allow" });
        await app.StartAsync();
        var node = app.Services.GetPlainNode<LanguageExt.Arr<string>, string, int>();
        for (var i = 0; i < 20; i++) await node.ProposeAsync(new('x', 1_000_000));      // more than the buffers of a connection take
        await using var download = await http.GetStreamAsync($"{otherUrl}/raft/backup");

        await app.StopAsync().WaitAsync(MaxWait);

        await Assert.ThrowsAnyAsync<IOException>(() => download.CopyToAsync(Stream.Null));
    }

    [Fact]
    public async Task Unknown_policy_fails_at_the_start()
    {
        await using var app = CreateWaitingNode();

        Assert.Contains("'typo'", Assert.Throws<InvalidOperationException>(() => app.MapRaft(new() { OperatorPolicy = "typo" })).Message);
    }

    /// <remarks>A form on another site can send a POST with the cookies of an operator, but no other method that changes data.</remarks>
    [Fact]
    public async Task No_endpoint_takes_a_POST()
    {
        var paths = (await http.GetFromJsonAsync<JsonNode>($"{url}/openapi/v1.json"))!["paths"]!.AsObject();

        var own = paths.Where(path => path.Key.StartsWith("/raft/", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(own);
        Assert.DoesNotContain(own, path => path.Value!["post"] is not null);
    }

    [Fact]
    public async Task OpenAPI_describes_every_endpoint_and_the_real_status()
    {
        var document = (await http.GetFromJsonAsync<JsonNode>($"{url}/openapi/v1.json"))!;
        var status = (await http.GetFromJsonAsync<JsonNode>($"{url}/raft"))!;

        foreach (var request in Restricted.Select(request => request.ToLowerInvariant().Replace("2", "{id}").Split(' ')))
            Assert.NotNull(document["paths"]![$"/raft/{request[1]}"]![request[0]]!["responses"]!["403"]);
        Assert.Equal(GetNames(status), GetNames(document["components"]!["schemas"]!["ClusterStatus"]!["properties"]));
        Assert.Equal(GetNames(status["node"]), GetNames(document["components"]!["schemas"]!["NodeReport"]!["properties"]));

        static string[] GetNames(JsonNode? node) => [.. node!.AsObject().Select(property => property.Key)];
    }

    /// <remarks>With two, Microsoft.AspNetCore.OpenApi 10.0.15 throws on ASP.NET Core 11.0.0, and serves no document.</remarks>
    [Fact]
    public async Task Endpoint_declares_one_type_for_each_status()
    {
        await using var app = CreateWaitingNode();
        app.MapRaft(new() { OperatorPolicy = "allow" });

        var endpoints = ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).ToList();

        Assert.NotEmpty(endpoints);
        Assert.All(endpoints, endpoint => Assert.Distinct(endpoint.Metadata.OfType<IProducesResponseTypeMetadata>()
            .DistinctBy(response => (response.StatusCode, response.Type))
            .Select(response => response.StatusCode)));
    }

    /// <summary>An application with other JSON options, whose node never gets a leader.</summary>
    private WebApplication CreateWaitingNode()
    {
        var address = FreePorts.GetEndPoint();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(otherUrl);
        builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower);
        builder.Services.AddRouting().AddRaft(new ConfigurationBuilder().AddCommandLine(
            ["Cluster=test", "Id=1", $"Listen={address}", $"Peers:1={address}", "Join=true", "AllowInMemoryStorage=true",
                "MinElectionTimeout=00:00:00.05"]).Build());
        builder.Services.AddAuthorization().AddAuthorizationBuilder()
            .AddPolicy("allow", policy => policy.RequireAssertion(_ => true))
            .AddPolicy("deny", policy => policy.RequireAssertion(_ => false));
        return builder.Build();
    }

    private async Task AssertProblem(string node, string line, int status, string detail, string body = "", string? token = null)
    {
        using var request = new HttpRequestMessage(new(line.Split(' ')[0]), $"{node}/raft/{line.Split(' ')[1]}");
        if (body != "") request.Content = new StringContent(body);
        if (token is not null) request.Headers.Authorization = new("Bearer", token);
        using var response = await http.SendAsync(request);

        Assert.Equal((status, "application/problem+json"), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        Assert.Contains(detail, (await response.Content.ReadFromJsonAsync<ProblemDetails>())!.Detail, StringComparison.Ordinal);
        Assert.Equal(status == 401 ? "Bearer" : "", $"{response.Headers.WwwAuthenticate}");
    }
}

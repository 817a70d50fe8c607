using System.Linq;
using System.Net;
using System.Net.Http;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Tool;

/// <summary>The page of MapRaftDashboard, as the server renders it.</summary>
public sealed class DashboardTests : IDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string url = $"http://{FreePorts.GetEndPoint()}";

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Follower_shows_the_election_of_another_node_its_own_latency_and_a_lost_member()
    {
        await using var replicas = new Replicas();
        await replicas.StartAll("MinElectionTimeout=00:00:00.4");
        var (follower, other) = (replicas.Followers[0], replicas.Followers[1]);
        await replicas.SetFlag(follower, "secret-flag");
        await replicas.GetFlags(follower);
        await replicas.Stop(other);

        string[] expected =
        [
            "data-state=\"degraded\"", " leads in term ", "Election won by S", $"<b>{other}</b> does not answer {follower}",
            $"<tr data-node=\"{other}\" data-role=\"unreachable\"", "Proposals: p99 is", "Linearizable reads: p99 is",
            "Disk writes: p99 is", $"The cluster can tolerate no more failures, although its size allows 1: {other} does not answer",
        ];
        var page = "";
        await WaitUntil(async () =>
            expected.All((page = await http.GetStringAsync($"{replicas.GetUrl(follower)}/raft/dashboard")).Contains));
        Assert.DoesNotContain("secret-flag", page, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\d\d\.\d+ ms|\.\d{3} ms", page);
    }

    [Theory]
    [InlineData("/base/group/cluster/dashboard")]
    [InlineData("/base/group/cluster/dashboard/?a=b")]
    public async Task Files_are_found_below_a_path_base_and_a_group(string path)
    {
        await using var app = CreateWaitingNode();
        app.UsePathBase("/base").UseRouting();
        app.MapGroup("group").MapRaftDashboard(new() { Path = "/cluster" });
        await app.StartAsync();

        var links = Regex.Matches(await http.GetStringAsync(url + path), "(?:href|src)=\"(.*?)\"").Select(link => link.Groups[1].Value);

        Assert.NotEmpty(links);
        foreach (var link in links.Append("/base/group/cluster/dashboard/lib/ibm-plex-sans/latin-400.woff2"))
        {
            using var file = await http.GetAsync(new Uri(new(url + path), link));
            Assert.Matches("^OK (text/css|text/javascript|image/svg|font/woff2)", $"{file.StatusCode} {file.Content.Headers.ContentType}");
        }
    }

    [Fact]
    public async Task Page_is_never_cached_and_needs_nothing_inline()
    {
        await using var app = await StartDashboard();

        using var page = await http.GetAsync($"{url}/raft/dashboard");

        Assert.True(page.Headers.CacheControl!.NoStore);
        Assert.StartsWith("default-src 'none'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.DoesNotMatch(@"<style|<script>|\s(style|on\w+)=", await page.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Unchanged_file_is_not_sent_again_and_an_unknown_one_is_not_found()
    {
        await using var app = await StartDashboard();

        using var first = await http.GetAsync($"{url}/raft/dashboard/raft.css");
        http.DefaultRequestHeaders.IfNoneMatch.Add(first.Headers.ETag!);

        Assert.Equal(HttpStatusCode.NotModified, await GetStatusCode("/raft/dashboard/raft.css"));
        Assert.Equal(HttpStatusCode.OK, await GetStatusCode("/raft/dashboard/dashboard.css"));
        Assert.Equal(HttpStatusCode.NotFound, await GetStatusCode("/raft/dashboard/appsettings.json"));
    }

    [Fact]
    public async Task Status_policy_protects_the_page_and_its_files_inside_an_anonymous_group()
    {
        await using var app = CreateWaitingNode();
        app.MapGroup("").AllowAnonymous().MapRaftDashboard(new() { StatusPolicy = "deny" });
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusCode("/raft/dashboard"));
        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusCode("/raft/dashboard/dashboard.js"));
    }

    [Fact]
    public async Task Page_is_never_more_open_than_the_status()
    {
        await using var app = CreateWaitingNode();
        app.MapRaftDashboard();
        app.MapRaft(new() { StatusPolicy = "deny" });
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusCode("/raft/dashboard"));
    }

    [Theory]
    [InlineData(null, HttpStatusCode.OK), InlineData("deny", HttpStatusCode.Forbidden)]
    public async Task Server_for_operators_does_not_change_the_rules_of_the_page(string? policy, HttpStatusCode expected)
    {
        await using var app = CreateApplication(
            (services, raft) => services.AddRaft(raft).AddOperatorServer(), $"OperatorListen={FreePorts.GetEndPoint()}");
        app.MapRaft(new() { StatusPolicy = policy });
        app.MapRaftDashboard();
        await app.StartAsync();

        Assert.Equal(expected, await GetStatusCode("/raft/dashboard"));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Page_needs_the_authorization_that_a_convention_requires_for_the_status(bool isOnGroup)
    {
        await using var app = CreateWaitingNode();
        app.MapRaftDashboard();
        if (isOnGroup) app.MapGroup("admin").RequireAuthorization("deny").MapRaft();
        else app.MapRaft().RequireAuthorization(policy => policy.RequireAssertion(_ => false));
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusCode("/raft/dashboard"));
    }

    [Fact]
    public async Task Page_with_its_own_policy_does_not_need_that_of_the_status()
    {
        await using var app = CreateWaitingNode();
        app.MapRaftDashboard(new() { StatusPolicy = "allow" });
        app.MapRaft().RequireAuthorization("deny");
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.OK, await GetStatusCode("/raft/dashboard"));
    }

    [Fact]
    public async Task Page_says_that_there_is_no_leader_and_then_that_the_node_has_stopped()
    {
        await using var app = await StartDashboard();
        Assert.Contains(">No leader in term 0</h2>", await http.GetStringAsync($"{url}/raft/dashboard"), StringComparison.Ordinal);

        await app.Services.GetNode().DisposeAsync();
        Assert.Contains(">S1 has stopped</h2>", await http.GetStringAsync($"{url}/raft/dashboard"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Halted_leader_is_shown_as_down_without_the_text_of_its_error()
    {
        await using var app = CreateApplication((services, raft) => services.AddRaft(raft).AddStateMachine(new HaltingStateMachine()),
            "StopHostOnFailure=false", "MinElectionTimeout=00:00:00.1");
        app.MapRaftDashboard();
        await app.StartAsync();
        var node = app.Services.GetPlainNode<int, string, int>();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => node.ProposeAsync("secret"));

        var page = await http.GetStringAsync($"{url}/raft/dashboard");

        Assert.Contains(">S1 has halted</h2>", page, StringComparison.Ordinal);
        Assert.DoesNotMatch("secret|data-role=\"leader\"", page);
    }

    [Fact]
    public async Task Dashboard_without_a_node_fails_at_the_start()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();

        var failure = Assert.Throws<InvalidOperationException>(() => app.MapRaftDashboard());
        Assert.Contains("AddRaft", failure.Message, StringComparison.Ordinal);
    }

    private async Task<HttpStatusCode> GetStatusCode(string path)
    {
        using var response = await http.GetAsync(url + path);
        return response.StatusCode;
    }

    private async Task<WebApplication> StartDashboard()
    {
        var app = CreateWaitingNode();
        app.MapRaftDashboard();
        await app.StartAsync();
        return app;
    }

    /// <summary>An application whose node never gets a leader.</summary>
    private WebApplication CreateWaitingNode() => CreateApplication((services, raft) => services.AddRaft(raft), "Join=true");

    /// <summary>An application without services for Razor or static files.</summary>
    private WebApplication CreateApplication(Action<IServiceCollection, IConfiguration> addNode, params string[] options)
    {
        var address = FreePorts.GetEndPoint();
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Development" });
        builder.WebHost.UseKestrelCore().UseUrls(url);
        addNode(builder.Services.AddRouting(), new ConfigurationBuilder().AddCommandLine(
            ["Cluster=test", "AllowInMemoryStorage=true", "Id=1", $"Listen={address}", $"Peers:1={address}", .. options]).Build());
        builder.Services.AddAuthorization().AddAuthorizationBuilder().AddPolicy("deny", policy => policy.RequireAssertion(_ => false))
            .AddPolicy("allow", policy => policy.RequireAssertion(_ => true));
        return builder.Build();
    }

    /// <summary>Stands for a bug in RxRaft: only its own exception halts a node, and the constructor of that is internal.</summary>
    private sealed class HaltingStateMachine : PlainStateMachine<int, string, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, string command, ApplyContext context) =>
            throw (Exception)Activator.CreateInstance(
                typeof(InvariantViolationException), BindingFlags.Instance | BindingFlags.NonPublic, null, [command], null)!;
    }
}

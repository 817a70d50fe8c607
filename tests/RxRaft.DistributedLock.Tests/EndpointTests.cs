using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.DistributedLock;

/// <summary>The endpoints of RxRaft.AspNetCore in an application with locks.</summary>
public sealed class EndpointTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        http.Dispose();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Voter_serves_the_status_of_the_lock_group()
    {
        await using var app = CreateBuilder("voter").Build();

        app.MapRaft();

        await app.StartAsync();
        Assert.Equal("shop-locks", await GetClusterAsync(app, "/raft"));
        await app.StopAsync();
    }

    [Fact]
    public async Task Process_that_is_no_voter_maps_nothing()
    {
        await using var app = CreateBuilder("other").Build();

        app.MapRaft();

        await app.StartAsync();
        using var response = await http.GetAsync(new Uri(app.Urls.Single() + "/raft"));
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Empty(((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints));
        await app.StopAsync();
    }

    [Fact]
    public async Task Option_Group_selects_the_locks_beside_a_node_of_the_application()
    {
        var builder = CreateBuilder("voter");
        var address = $"{FreePorts.GetEndPoint()}";
        builder.Services.AddRaft(options =>
        {
            (options.Cluster, options.Id, options.DataDirectory) = ("shop", 1, Path.Combine(directory.FullName, "shop"));
            options.Listen = options.Peers["1"] = address;
            options.Storage = new() { SegmentBytes = 4 << 20 };
        }, ListStateMachine.Instance);
        await using var app = builder.Build();

        app.MapRaft();
        app.MapRaft(new() { Group = "locks", Path = "/locks" });

        await app.StartAsync();
        Assert.Equal(("shop", "shop-locks"), (await GetClusterAsync(app, "/raft"), await GetClusterAsync(app, "/locks")));
        await app.StopAsync();
    }

    private async Task<string?> GetClusterAsync(WebApplication app, string path) =>
        (await http.GetFromJsonAsync<JsonElement>(new Uri(app.Urls.Single() + path))).GetProperty("cluster").GetString();

    private WebApplicationBuilder CreateBuilder(string name)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddRxRaftLocks(options =>
        {
            (options.Cluster, options.Name, options.DataDirectory) = ("shop-locks", name, Path.Combine(directory.FullName, name));
            options.AddVoter(1, "voter", $"{FreePorts.GetEndPoint()}");
            options.Storage = new() { SegmentBytes = 4 << 20 };
        });
        return builder;
    }
}

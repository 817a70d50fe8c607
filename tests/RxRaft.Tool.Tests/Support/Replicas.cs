using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Http.Json;
using System.Threading;
using FeatureFlags;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Tool;

/// <summary>Replicas of the feature-flag sample in this process, over HTTP and TCP, each with a directory. The ids are 1 to 5.</summary>
internal sealed class Replicas : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly Dictionary<ulong, WebApplication> apps = [];
    private readonly Seq<int> ports = FreePorts.GetPorts(12);
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("rxraft-");
    private readonly string token = $"{Guid.NewGuid()}";

    public Replicas()
    {
        File.WriteAllText(GetPath("token"), token);
        Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
    }

    /// <summary>A client with the operator's token.</summary>
    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The first members.</summary>
    public ulong[] Ids { get; init; } = [1, 2, 3];

    public ulong Leader => apps.Keys.MaxBy(id => (GetNode(id).Status.Role is NodeRole.Leader, GetNode(id).Status.Term));

    public ulong[] Followers => [.. Ids.Except([Leader])];

    public static async Task WaitUntil(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!await condition()) await timer.WaitForNextTickAsync(timeout.Token);
    }

    /// <summary>Returns a path in the temporary folder. The id of a node gives its data directory.</summary>
    public string GetPath(object name) => Path.Combine(root.FullName, $"{name}");

    public string GetUrl(ulong id) => $"http://127.0.0.1:{ports[(int)id]}";

    public string GetRaftAddress(ulong id) => $"{IPAddress.Loopback}:{ports[6 + (int)id]}";

    public RaftNode GetNode(ulong id) => apps[id].Services.GetRequiredService<RaftNode>();

    public Transport.TcpTransport GetTransport(ulong id) => apps[id].Services.GetRequiredService<Transport.TcpTransport>();

    /// <summary>Starts the first members, and waits until they are healthy voters.</summary>
    public async Task StartAll(params string[] options)
    {
        foreach (var id in Ids) await Start(id, options);
        await WaitUntilHealthy(Ids.Length);
    }

    /// <summary>Starts a replica, with options of the section Raft as <c>Name=value</c>.</summary>
    public Task Start(ulong id, params string[] options) => (apps[id] = FlagService.Create(
    [
        $"Urls={GetUrl(id)}", $"Token={token}", "Logging:Console:LogLevel:Default=None", "hostBuilder:reloadConfigOnChange=false",
        "Raft:Cluster=flags", $"Raft:Id={id}", $"Raft:Listen={GetRaftAddress(id)}", $"Raft:DataDirectory={GetPath(id)}",
        $"Raft:MinElectionTimeout={TimeSpan.FromSeconds(Ids.Length == 1 ? 0.2 : 1)}", "Raft:Storage:SegmentBytes=1048576",
        .. Ids.Append(id).Select(peer => $"Raft:Peers:{peer}={GetRaftAddress(peer)}"), .. options.Select(option => $"Raft:{option}"),
    ])).StartAsync();

    /// <summary>Stops replicas without a transfer of leadership.</summary>
    public async Task Stop(params ulong[] ids)
    {
        foreach (var id in ids)
            if (apps.Remove(id, out var app)) await app.DisposeAsync();
    }

    public async Task Wipe(params ulong[] ids)
    {
        await Stop(ids);
        foreach (var id in ids) Directory.Delete(GetPath(id), recursive: true);
    }

    /// <summary>Runs rxraft with the address of one replica, and the token.</summary>
    public Task<ToolRun> RunAt(ulong id, params string[] args) =>
        ToolRun.Run([.. args, "--url", GetUrl(id), "--token-file", GetPath("token")]);

    public async Task WaitUntilHealthy(int voters)
    {
        foreach (var id in apps.Keys)
            await WaitUntil(async () => await RunAt(id, "status", "--json") is { Code: ExitCode.Success } run
                && run.ReadJson<ClusterStatus>().Members.Count(member => member.IsVoter) == voters);
    }

    public async Task SetFlag(ulong id, string name) =>
        (await Http.PutAsync($"{GetUrl(id)}/flags/{name}?on=true", content: null)).EnsureSuccessStatusCode().Dispose();

    public async Task<string[]> GetFlags(ulong id) =>
        [.. (await Http.GetFromJsonAsync<Dictionary<string, bool>>($"{GetUrl(id)}/flags"))!.Keys.Order(StringComparer.Ordinal)];

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Stop([.. apps.Keys]);
        root.Delete(recursive: true);
    }
}

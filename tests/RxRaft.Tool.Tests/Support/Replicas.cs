using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Net.Http.Json;
using FeatureFlags;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Tool;

/// <summary>Replicas of the feature-flag sample in this process, over HTTP and TCP, each with a directory. The last is S5.</summary>
internal sealed class Replicas : HostCluster
{
    private readonly Seq<int> webPorts = FreePorts.GetPorts(5);
    private readonly string token = $"{Guid.NewGuid()}";

    /// <param name="count">The number of the first members.</param>
    public Replicas(int count = 3) : base(count)
    {
        IsDurable = true;
        Options["Cluster"] = "flags";
        if (count == 1) Options["MinElectionTimeout"] = "00:00:00.2";
        File.WriteAllText(GetPath("token"), token);
        Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
    }

    /// <summary>A client with the operator's token.</summary>
    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    public NodeId Leader => Nodes.MaxBy(id => (IsLeader(id), GetNode(id).Status.Term));

    public NodeId[] Followers => [.. Ids.Except([Leader])];

    public string GetUrl(NodeId id) => $"http://127.0.0.1:{webPorts[(int)id.Value - 1]}";

    public Transport.TcpTransport GetTransport(NodeId id) => GetService<Transport.TcpTransport>(id);

    public override string[] GetNodeArguments(NodeId id, params string[] options) =>
    [
        $"Urls={GetUrl(id)}", $"Token={token}", "Logging:Console:LogLevel:Default=None", "hostBuilder:reloadConfigOnChange=false",
        .. base.GetNodeArguments(id, options),
    ];

    /// <summary>Starts the first members, and waits until they are healthy voters.</summary>
    public override async Task StartAll(params string[] options)
    {
        await base.StartAll(options);
        await WaitUntilHealthy(Ids.Length);

        // A healthy follower learns of the first commit only with the next heartbeat.
        foreach (var id in Ids) await WaitFor(id, state => state.CommitIndex > LogIndex.Zero);
    }

    /// <summary>Runs rxraft with the address of one replica, and the token.</summary>
    public Task<ToolRun> RunAt(NodeId id, params string[] args) =>
        ToolRun.Run([.. args, "--url", GetUrl(id), "--token-file", GetPath("token")]);

    public async Task WaitUntilHealthy(int voters)
    {
        foreach (var id in Nodes)
            await WaitUntil(async () => await RunAt(id, "status", "--json") is { Code: ExitCode.Success } run
                && run.ReadJson<ClusterStatus>().Members.Count(member => member.IsVoter) == voters);
    }

    public async Task SetFlag(NodeId id, string name) =>
        (await Http.PutAsync($"{GetUrl(id)}/flags/{name}?on=true", content: null)).EnsureSuccessStatusCode().Dispose();

    public async Task<string[]> GetFlags(NodeId id) =>
        [.. (await Http.GetFromJsonAsync<Dictionary<string, bool>>($"{GetUrl(id)}/flags"))!.Keys.Order(StringComparer.Ordinal)];

    public override ValueTask DisposeAsync()
    {
        Http.Dispose();
        return base.DisposeAsync();
    }

    protected override IHost CreateHost(string[] arguments) => FlagService.Create(arguments);
}

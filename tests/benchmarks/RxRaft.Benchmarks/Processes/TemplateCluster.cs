using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text.Json.Nodes;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.Benchmarks;

/// <summary>Three processes of an unchanged service from the template. Unlike the key-value sample, it prepares no fail-over.</summary>
/// <param name="program">The path of the published service. Its folder names the row.</param>
internal sealed class TemplateCluster(int electionMs, string program)
    : ServerCluster($"template, {Path.GetFileName(Path.GetDirectoryName(program))}")
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    /// <remarks>The template shows its status only in the environment Development.</remarks>
    protected override Command CreateCommand(int id, string dataDirectory) => Programs.Create(program, [
        $"--urls={GetUrl(id)}", "--environment=Development", "--Raft:CheckDeterminism=false", "--Raft:Cluster=counters", $"--Raft:Id={id}",
        $"--Raft:Listen=127.0.0.1:{GetPeerPort(id)}", $"--Raft:DataDirectory={dataDirectory}",
        $"--Raft:MinElectionTimeout={TimeSpan.FromMilliseconds(electionMs)}",
        .. NodeIds.Select(peer => $"--Raft:Peers:{peer}=127.0.0.1:{GetPeerPort(peer)}")])
        .WithWorkingDirectory(Path.GetDirectoryName(program)!);

    public override async Task<bool> WriteAsync(int id, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{GetUrl(id)}/counters/visits");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await Http.SendAsync(request, cancellationToken);
        return response.IsSuccessStatusCode;
    }

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var status = JsonNode.Parse(await Http.GetStringAsync($"{GetUrl(id)}/raft", cancellationToken))!;
        return ($"{status["leader"]}" == $"{id}", $"{status["leader"]} {status["node"]!["appliedIndex"]}");
    }

    private string GetUrl(int id) => $"http://127.0.0.1:{GetClientPort(id)}";
}

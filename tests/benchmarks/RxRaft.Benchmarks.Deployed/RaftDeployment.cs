using System.Diagnostics;
using System.Reactive.Linq;
using RxRaft.Transport;
using Values = System.Collections.Immutable.ImmutableDictionary<string, string>;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Three hosts with a node each, with default settings.</summary>
/// <param name="nativeServer">The program RxRaft.Benchmarks.Native; null to run this program as the server.</param>
internal sealed class RaftDeployment(string? nativeServer) : Deployment
{
    private readonly List<RaftClient> clients = [];

    public override Task WriteAsync(Put put) => clients[0].GetClient<Values>().ProposeAsync(put);

    public override async Task AddSubscribersAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            await ConnectAsync();
            await clients[^1].GetClient<Values>().ObserveFeed().Publish().AutoConnect().FirstAsync();     // it ends with its client
        }
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var client in clients) await client.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override ProcessStartInfo DescribeServer(int id, string dataDirectory) => nativeServer is null
        ? DescribeHost(["rxraft", .. ListSettings(id, dataDirectory)])
        : new(nativeServer, ListSettings(id, dataDirectory));

    private string[] ListSettings(int id, string dataDirectory) =>
    [
        $"--Raft:Cluster={Certificates.Cluster}", $"--Raft:Id={id}", $"--Raft:Listen={GetAddress(id)}",
        $"--Raft:DataDirectory={dataDirectory}", .. Ids.Select(peer => $"--Raft:Peers:{peer}={GetAddress(peer)}"),
        $"--Raft:Tls:CertificatePath={Certificates.GetCertificate($"{id}")}", $"--Raft:Tls:PrivateKeyPath={Certificates.GetKey($"{id}")}",
        $"--Raft:Tls:CertificateAuthorityPath={Certificates.Authority}", "--Raft:Clients:driver:Write:0=main",
    ];

    protected override Task ConnectAsync()
    {
        var tls = TlsOptions.LoadPemFiles(
            Certificates.GetCertificate(Certificates.Client), Certificates.GetKey(Certificates.Client), Certificates.Authority);
        clients.Add(RaftClient.Connect(
            new() { Cluster = new(Certificates.Cluster), Addresses = [.. Ids.Select(GetAddress)], Tls = tls }, new Store()));
        return Task.CompletedTask;
    }
}

using System.Diagnostics;
using System.Reactive.Linq;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Three processes of etcd, with default settings. The client writes to the leader, as ours does.</summary>
internal sealed class EtcdDeployment : Deployment
{
    private KV.KVClient? client;

    public override Task WriteAsync(Put put) =>
        client!.PutAsync(new() { Key = ByteString.CopyFromUtf8(put.Key), Value = ByteString.CopyFromUtf8(put.Value) }).ResponseAsync;

    protected override ProcessStartInfo DescribeServer(int id, string dataDirectory) => new("etcd", [
        $"--name=n{id}", $"--data-dir={dataDirectory}/etcd", "--logger=zap", "--log-level=fatal",
        $"--listen-client-urls=https://{GetAddress(id)}", $"--advertise-client-urls=https://{GetAddress(id)}",
        $"--listen-peer-urls=https://{GetSecondAddress(id)}", $"--initial-advertise-peer-urls=https://{GetSecondAddress(id)}",
        $"--initial-cluster={string.Join(',', Ids.Select(peer => $"n{peer}=https://{GetSecondAddress(peer)}"))}",
        .. DescribeTls("--", $"{id}"), .. DescribeTls("--peer-", $"{id}")]);

    protected override async Task ConnectAsync()
    {
        for (var attempt = 0; client is null; attempt++)
        {
            if (attempt == 600) throw new TimeoutException("etcd has elected no leader");

            await Observable.Timer(TimeSpan.FromMilliseconds(50));
            var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = Certificates.CreateClientOptions(Certificates.Client) };
            var channel = GrpcChannel.ForAddress(
                $"https://{GetAddress(Ids[attempt % 3])}", new() { HttpHandler = handler, DisposeHttpClient = true });
            if (await IsLeaderAsync(channel)) client = new(channel);
            else channel.Dispose();
        }
    }

    private static async Task<bool> IsLeaderAsync(GrpcChannel channel)
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), deadline: DateTime.UtcNow.AddSeconds(1));
            return status.Leader == status.Header.MemberId;
        }
        catch (RpcException)
        {
            return false;       // it is still starting
        }
    }

    private string[] DescribeTls(string prefix, string owner) =>
    [
        $"{prefix}cert-file={Certificates.GetCertificate(owner)}", $"{prefix}key-file={Certificates.GetKey(owner)}",
        $"{prefix}trusted-ca-file={Certificates.Authority}", $"{prefix}client-cert-auth",
    ];
}

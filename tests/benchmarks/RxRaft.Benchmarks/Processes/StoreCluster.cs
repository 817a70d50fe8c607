using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Samples.KeyValue;

namespace RxRaft.Benchmarks;

/// <summary>Three processes of the key-value sample.</summary>
/// <param name="electionMs">The minimum election timeout. The maximum is twice as long.</param>
/// <param name="assembly">The path of another build of the sample; null for this one.</param>
internal sealed class StoreCluster(int electionMs, string? assembly = null)
    : ServerCluster(assembly is null ? "RxRaft" : "baseline")
{
    protected override CliWrap.Command CreateCommand(int id, string dataDirectory) => Programs.Dotnet([
        assembly ?? typeof(RespProbe).Assembly.Location, "--id", $"{id}", "--data", dataDirectory,
        "--cluster", FormatAddresses(GetPeerPort), "--clients", FormatAddresses(GetClientPort),
        "--election-ms", $"{electionMs}-{2 * electionMs}"]);

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var info = await RespProbe.GetInfoAsync(new IPEndPoint(IPAddress.Loopback, GetClientPort(id)), None, cancellationToken);
        return (info["raft_leader"] == $"{id}", $"{info["raft_leader"]} {info["raft_applied_index"]}");
    }

    private static string FormatAddresses(Func<object, int> getPort) =>
        string.Join(',', NodeIds.Select(id => $"{id}=127.0.0.1:{getPort(id)}"));
}

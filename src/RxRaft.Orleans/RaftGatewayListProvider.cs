using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>Lists the active silos that accept clients.</summary>
internal sealed class RaftGatewayListProvider(TableClient tables, IOptions<ClusterOptions> cluster, IOptions<GatewayOptions> options)
    : IGatewayListProvider
{
    private volatile bool hasStarted;

    public TimeSpan MaxStaleness => options.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <summary>The first call waits for a gateway, because the client would fail to start without one.</summary>
    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken = default)
    {
        if (hasStarted) return await ReadAsync(cancellationToken).ConfigureAwait(false);

        List<Uri> gateways = [];
        await tables.WaitAtStartAsync(
            $"a silo with the ClusterId '{cluster.Value.ClusterId}'",
            async token => (gateways = await ReadAsync(token).ConfigureAwait(false)).Count > 0 ? null : "none is active and has a gateway",
            cancellationToken).ConfigureAwait(false);
        hasStarted = true;
        return gateways;
    }

    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync();

    private static Uri ToGateway(SiloRow row)
    {
        var silo = SiloAddress.FromParsableString(row.Address);
        return SiloAddress.New(silo.Endpoint.Address, row.ProxyPort, silo.Generation).ToGatewayUri();
    }

    private async Task<List<Uri>> ReadAsync(CancellationToken token) =>
        [.. (await tables.ReadAsync(OrleansQueries.Gateways, cluster.Value.ClusterId, token).ConfigureAwait(false)).Select(ToGateway)];
}

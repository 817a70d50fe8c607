using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>Lists the active silos that accept clients.</summary>
internal sealed class RaftGatewayListProvider(OrleansGroup group, IOptions<ClusterOptions> cluster, IOptions<GatewayOptions> gateways)
    : IGatewayListProvider
{
    public TimeSpan MaxStaleness => gateways.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    /// <summary>Waits for the first gateway, because Orleans would fail to start without one.</summary>
    public Task InitializeGatewayListProviderAsync(CancellationToken cancellationToken = default) => group.WaitAtStartAsync(
        $"a silo with the ClusterId '{cluster.Value.ClusterId}'",
        async token => (await GetGatewaysAsync(token).ConfigureAwait(false)).Count > 0 ? null : "none is active and has a gateway",
        cancellationToken);

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken = default) =>
    [
        .. from row in await @group.ReadAsync(OrleansQueries.Gateways, cluster.Value.ClusterId, cancellationToken).ConfigureAwait(false)
           let silo = SiloAddress.FromParsableString(row.Address)
           select SiloAddress.New(silo.Endpoint.Address, row.ProxyPort, silo.Generation).ToGatewayUri(),
    ];

    public Task InitializeGatewayListProvider() => InitializeGatewayListProviderAsync();

    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync();
}

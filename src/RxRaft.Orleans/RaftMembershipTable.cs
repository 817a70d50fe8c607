using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using static RxRaft.Orleans.OrleansCommand;

namespace RxRaft.Orleans;

/// <summary>The membership table of the silo's <see cref="ClusterOptions.ClusterId"/>.</summary>
/// <remarks>A write whose outcome is unknown throws. Orleans then reads the table again, and the ETags prevent a second effect.</remarks>
internal sealed class RaftMembershipTable(
    TableClient tables, IOptions<ClusterOptions> cluster, SiloGuard guard, ILocalSiloDetails silo, ILogger<RaftMembershipTable> logger)
    : IMembershipTable
{
    private string ClusterId => cluster.Value.ClusterId;

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        tables.WaitAtStartAsync("a quorum of the voters", DeclarePredecessorsDeadAsync, cancellationToken);

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ToData(await ReadTableAsync(cancellationToken).ConfigureAwait(false), _ => true);

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default) =>
        ToData(await ReadTableAsync(cancellationToken).ConfigureAwait(false), row => row.Address == key.ToParsableString());

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(
            entry.ToRow() with { Node = entry.SiloAddress.Equals(silo.SiloAddress) ? guard.Node?.Value : null }, eTag: null, tableVersion,
            cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry.ToRow(), etag ?? "", tableVersion, cancellationToken);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        tables.WriteAsync(
            new ReportAlive(ClusterId, entry.SiloAddress.ToParsableString(), entry.IAmAliveTime.ToTicks()), cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        tables.WriteAsync(new RemoveDeadSilos(ClusterId, beforeDate.UtcTicks), cancellationToken);

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        tables.WriteAsync(new RemoveAllSilos(clusterId), cancellationToken);

    public Task InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion);

    public Task<MembershipTableData> ReadAll() => ReadAllAsync();

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadRowAsync(key);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => UpdateRowAsync(entry, etag, tableVersion);

    public Task UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate);

    public Task DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId);

    private static MembershipTableData ToData(SiloTable table, Func<SiloRow, bool> includes) =>
        new([.. table.Rows.Filter(includes).Select(row => Tuple.Create(row.ToEntry(), row.ETag))], new(table.Version, table.ETag));

    private Task<SiloTable> ReadTableAsync(CancellationToken token) => tables.ReadAsync(OrleansQueries.Silos, ClusterId, token);

    private async Task<bool> WriteAsync(SiloRow row, string? eTag, TableVersion version, CancellationToken token) =>
        await tables.WriteAsync(new WriteSilo(ClusterId, row, eTag, version.Version, version.VersionEtag), token).ConfigureAwait(false)
            is not null;

    /// <summary>
    /// Declares the earlier processes of this node dead. Orleans does that only if the address is the same. Otherwise no silo could join
    /// until their heartbeats are overdue, for example after a restart of all pods.
    /// </summary>
    /// <remarks>Only one process can have the node's disk. With the same id and another disk, no request succeeds.</remarks>
    private async Task<string?> DeclarePredecessorsDeadAsync(CancellationToken token)
    {
        // This removes nothing. It fails until all nodes have the state machine, whereas a read would return an empty table.
        await tables.WriteAsync(new RemoveDeadSilos(ClusterId, Before: 0), token).ConfigureAwait(false);
        if (guard.Node is not { } node) return null;

        while (true)
        {
            var table = await ReadTableAsync(token).ConfigureAwait(false);
            var own = silo.SiloAddress.ToParsableString();
            var row = table.Rows.FirstOrDefault(row => row.Status != SiloStatus.Dead && row.Address != own && row.Node == node.Value);
            if (row is null) return null;

            var dead = row with { Status = SiloStatus.Dead, Suspicions = row.Suspicions.Add(new(own, DateTime.UtcNow.Ticks)) };
            if (await WriteAsync(dead, row.ETag, new(table.Version + 1, table.ETag), token).ConfigureAwait(false))
                logger.PredecessorDeclaredDead(row.Address, node);
        }
    }
}

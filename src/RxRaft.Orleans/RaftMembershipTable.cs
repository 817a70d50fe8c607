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
    OrleansGroup group, IOptions<ClusterOptions> cluster, SiloGuard guard, ILocalSiloDetails silo, ILogger<RaftMembershipTable> logger)
    : IMembershipTable
{
    private string ClusterId => cluster.Value.ClusterId;

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        group.WaitAtStartAsync("a quorum of the voters", DeclarePredecessorsDeadAsync, cancellationToken);

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ToData(await ReadTableAsync(cancellationToken).ConfigureAwait(false), _ => true);

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default) =>
        ToData(await ReadTableAsync(cancellationToken).ConfigureAwait(false), row => row.Address == key.ToParsableString());

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry.ToRow(), eTag: null, tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry.ToRow(), etag ?? "", tableVersion, cancellationToken);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        group.WriteAsync(new ReportAlive(ClusterId, entry.SiloAddress.ToParsableString(), entry.IAmAliveTime.ToTicks()), cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        group.WriteAsync(new RemoveDeadSilos(ClusterId, beforeDate.UtcTicks), cancellationToken);

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        group.WriteAsync(new RemoveAllSilos(clusterId), cancellationToken);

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

    private Task<SiloTable> ReadTableAsync(CancellationToken token) => group.ReadAsync(OrleansQueries.Silos, ClusterId, token);

    private async Task<bool> WriteAsync(SiloRow row, string? eTag, TableVersion version, CancellationToken token) =>
        await group.WriteAsync(new WriteSilo(ClusterId, row, eTag, version.Version, version.VersionEtag), token).ConfigureAwait(false)
            is not null;

    /// <summary>
    /// Declares the earlier processes of this voter dead. Orleans does that only if the address is the same. Otherwise no silo could join
    /// until their heartbeats are overdue, for example after a restart of all pods.
    /// </summary>
    /// <remarks>Only one process can have the voter's disk. The name alone proves nothing: the voter may just be slow to answer.</remarks>
    private async Task<string?> DeclarePredecessorsDeadAsync(CancellationToken token)
    {
        while (true)
        {
            var table = await ReadTableAsync(token).ConfigureAwait(false);
            var own = silo.SiloAddress.ToParsableString();
            var row = table.Rows.FirstOrDefault(row => row.Status != SiloStatus.Dead && row.Address != own && HasOwnName(row.SiloName));
            if (row is null || !guard.HasDiskOfVoter) return null;

            var dead = row with { Status = SiloStatus.Dead, Suspicions = row.Suspicions.Add(new(own, DateTime.UtcNow.Ticks)) };
            if (await WriteAsync(dead, row.ETag, new(table.Version + 1, table.ETag), token).ConfigureAwait(false))
                logger.PredecessorDeclaredDead(row.Address, silo.Name);
        }
    }

    private bool HasOwnName(string name) => silo.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}

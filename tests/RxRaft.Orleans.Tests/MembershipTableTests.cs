using System.Net;

namespace RxRaft.Orleans;

public sealed class MembershipTableTests(SharedSilo silo) : IClassFixture<SharedSilo>
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private readonly string clusterId = $"{Guid.NewGuid()}";

    private IMembershipTable Table => field ??= LocalCluster.CreateProvider<RaftMembershipTable>(silo.Host, clusterId);

    [Fact]
    public async Task New_cluster_has_an_empty_table_at_version_0_whatever_others_have()
    {
        await Table.InitializeMembershipTableAsync(tryInitTableVersion: true);

        var data = await Table.ReadAllAsync();

        Assert.Equal((0, 0), (data.Members.Count, data.Version.Version));
        Assert.NotEmpty(data.Version.VersionEtag);
        Assert.Single((await silo.Host.Services.GetRequiredService<IMembershipTable>().ReadAllAsync()).Members);
    }

    [Fact]
    public async Task Row_is_read_back_with_every_field_and_the_version_of_the_table()
    {
        var entry = CreateEntry(1);
        entry.AddSuspector(SiloAddress.New(IPAddress.IPv6Loopback, 9, 9), Noon.AddTicks(7));
        await InsertAsync(entry, CreateEntry(2));

        var data = await Table.ReadRowAsync(entry.SiloAddress);

        var read = Assert.Single(data.Members).Item1;
        Assert.Equal(entry.ToFullString(), read.ToFullString());
        Assert.Equal(entry.SuspectTimes, read.SuspectTimes);
        Assert.Equal((entry.StartTime, entry.IAmAliveTime, DateTimeKind.Utc), (read.StartTime, read.IAmAliveTime, read.StartTime.Kind));
        Assert.Equal(2, data.Version.Version);
        Assert.Empty((await Table.ReadRowAsync(CreateEntry(3).SiloAddress)).Members);
    }

    [Fact]
    public async Task Write_that_breaks_one_condition_changes_nothing()
    {
        var oldVersion = (await Table.ReadAllAsync()).Version.Next();
        await InsertAsync(CreateEntry(1));
        var before = await Table.ReadAllAsync();
        var (changed, eTag, next) = (CreateEntry(1, SiloStatus.Dead), before.Members[0].Item2, before.Version.Next());

        Assert.False(await Table.InsertRowAsync(changed, next));
        Assert.False(await Table.InsertRowAsync(CreateEntry(2), oldVersion));
        Assert.False(await Table.UpdateRowAsync(changed, eTag, oldVersion));
        Assert.False(await Table.UpdateRowAsync(changed, "other", next));
        Assert.False(await Table.UpdateRowAsync(changed, eTag, new(0, next.VersionEtag)));
        Assert.False(await Table.UpdateRowAsync(CreateEntry(2), eTag, next));

        var after = await Table.ReadAllAsync();
        Assert.Equal((before.Version, SiloStatus.Active), (after.Version, Assert.Single(after.Members).Item1.Status));
        Assert.True(await Table.UpdateRowAsync(changed, eTag, next));
        Assert.False(await Table.UpdateRowAsync(changed, eTag, (await Table.ReadAllAsync()).Version.Next()));
    }

    [Fact]
    public async Task One_of_many_concurrent_writes_to_a_version_succeeds()
    {
        var next = (await Table.ReadAllAsync()).Version.Next();

        var results = await Task.WhenAll(Enumerable.Range(1, 20).Select(port => Table.InsertRowAsync(CreateEntry(port), next)));

        Assert.Single(results, succeeded => succeeded);
        Assert.Single((await Table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task Heartbeat_changes_only_its_time_and_survives_an_update_that_was_prepared_before()
    {
        await InsertAsync(CreateEntry(1));
        var before = await Table.ReadAllAsync();

        await Table.UpdateIAmAliveAsync(new() { SiloAddress = CreateEntry(1).SiloAddress, IAmAliveTime = Noon.AddHours(2) });
        await Table.UpdateIAmAliveAsync(new() { SiloAddress = CreateEntry(1).SiloAddress, IAmAliveTime = Noon.AddHours(1) });
        await Table.UpdateIAmAliveAsync(CreateEntry(2));

        Assert.Equal(SiloStatus.Active, Assert.Single((await Table.ReadAllAsync()).Members).Item1.Status);
        Assert.True(await Table.UpdateRowAsync(CreateEntry(1, SiloStatus.Dead), before.Members[0].Item2, before.Version.Next()));
        Assert.Equal(Noon.AddHours(2), (await Table.ReadAllAsync()).Members[0].Item1.IAmAliveTime);
    }

    [Fact]
    public async Task Cleanup_removes_only_dead_silos_whose_last_update_is_old()
    {
        var recentlyDeclaredDead = CreateEntry(4, SiloStatus.Dead);
        recentlyDeclaredDead.AddSuspector(CreateEntry(2).SiloAddress, Noon.AddDays(1));
        await InsertAsync(CreateEntry(1, SiloStatus.Dead), CreateEntry(2), CreateEntry(3, SiloStatus.Joining), recentlyDeclaredDead);
        await InsertAsync(CreateEntry(5, SiloStatus.Dead));
        await Table.UpdateIAmAliveAsync(new() { SiloAddress = CreateEntry(5).SiloAddress, IAmAliveTime = Noon.AddDays(2) });

        await Table.CleanupDefunctSiloEntriesAsync(Noon.AddDays(1));

        Assert.Equal([2, 3, 4, 5], (await Table.ReadAllAsync()).Members.Select(row => row.Item1.SiloAddress.Endpoint.Port).Order());
    }

    [Fact]
    public async Task Deleted_table_is_empty_but_does_not_go_back_in_time()
    {
        var first = (await Table.ReadAllAsync()).Version.Next();
        await InsertAsync(CreateEntry(1));

        await Table.DeleteMembershipTableEntriesAsync(clusterId);

        var data = await Table.ReadAllAsync();
        Assert.Equal((0, 2), (data.Members.Count, data.Version.Version));
        Assert.False(await Table.InsertRowAsync(CreateEntry(1), new(3, first.VersionEtag)));
    }

    [Fact]
    public async Task Gateways_are_the_active_silos_that_have_a_port_for_clients()
    {
        var closed = CreateEntry(2);
        closed.ProxyPort = 0;
        await InsertAsync(CreateEntry(1), closed, CreateEntry(3, SiloStatus.Joining), CreateEntry(4, SiloStatus.Dead));

        var gateways = await LocalCluster.CreateProvider<RaftGatewayListProvider>(silo.Host, clusterId).GetGatewaysAsync();

        Assert.Equal([SiloAddress.New(IPAddress.Loopback, 1001, 5).ToGatewayUri()], gateways);
    }

    internal static MembershipEntry CreateEntry(int port, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, port, 5),
        Status = status,
        SuspectTimes = [],
        ProxyPort = 1000 + port,
        HostName = "host",
        SiloName = $"silo{port}",
        RoleName = "role",
        UpdateZone = 2,
        FaultZone = 3,
        StartTime = Noon.AddTicks(port),
        IAmAliveTime = Noon.AddTicks(2 * port),
    };

    private async Task InsertAsync(params MembershipEntry[] entries)
    {
        foreach (var entry in entries) Assert.True(await Table.InsertRowAsync(entry, (await Table.ReadAllAsync()).Version.Next()));
    }
}

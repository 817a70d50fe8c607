using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>The recipes for backups and lost disks, with real files and sockets.</summary>
public sealed class DisasterRecoveryTests
{
    private static readonly ClusterName Cluster = new("test");

    [Theory]
    [InlineData("test", 10)]
    [InlineData("staging", 50_000)]         // without a snapshot, the joining nodes replay the whole log
    [Trait(Category.Name, Category.Slow)]
    public async Task Backup_under_load_restores_all_acknowledged_writes_and_their_keys(string name, int snapshotEntries)
    {
        using var old = new DurableHosts(snapshotEntries: snapshotEntries);
        await old.Start(1, 2, 3);
        await old[1].ProposeAsync("first", "key");
        using var end = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            for (var i = 0; !end.IsCancellationRequested; i++) await old[1].ProposeAsync($"{i}");
        });
        for (var i = 0; i < 20; i++) await old[1].ProposeAsync("more");
        var acknowledged = await old[1].ProposeAsync("last");
        var backup = await old[old[2].State.Role is Role.Leader ? 3 : 2].CreateBackupAsync(Cluster);
        for (var i = 0; i < 30; i++) await old[1].ProposeAsync("later");
        var path = await old.Save(backup);
        await end.CancelAsync();
        await load;

        using var restored = new DurableHosts(name);
        await DataDirectory.RestoreAsync(path, restored.GetPath(3), new(3), new() { Cluster = new(name), SkipsProbe = name == "test" });
        await restored.Start(1, 2, 3);

        var state = await restored.ReadEverywhere();
        Assert.Equal((await old.ReadEverywhere()).Take(Math.Max(acknowledged, state.Count)), state);
        Assert.DoesNotContain("later", state);
        Assert.Equal(1, await restored[1].ProposeAsync("first", "key"));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Older_generation_is_refused_only_after_a_restored_cluster_has_served()
    {
        using var hosts = new DurableHosts { Generation = 1 };
        await hosts.Start(1, 2, 3);
        await hosts[1].ProposeAsync("saved");
        var backup = await hosts.Save(await hosts[1].CreateBackupAsync(Cluster));
        await hosts[1].ProposeAsync("discarded");
        Assert.Empty(await RestartAndRead(generation: 7));       // a typo
        await DataDirectory.RestoreAsync(backup, Path.Combine(hosts.GetPath(1), "generation-2"), new(1), new() { SkipsProbe = true });
        Assert.Equal(["saved", "discarded"], await RestartAndRead(generation: 1));

        Assert.Equal(["saved"], await RestartAndRead(generation: 2));
        int[] ids = [1, 2, 3];
        foreach (var id in ids) await hosts.WaitFor(id, _ => File.Exists(Path.Combine(hosts.GetPath(id), "generation-2.restored")));

        hosts.Stop(ids);
        hosts.Generation = 1;
        foreach (var id in ids) Assert.Contains("set it to 2", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(id))).Message);

        hosts.Stop(ids);
        hosts.Generation = null;
        Assert.Contains("set it to 2", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(1))).Message);

        async Task<string[]> RestartAndRead(int generation)
        {
            hosts.Stop(1, 2, 3);
            hosts.Generation = generation;
            await hosts.Start(1, 2, 3);
            return [.. await hosts.ReadEverywhere()];
        }
    }

    [Fact]
    public async Task First_generation_does_not_hide_the_data_from_before_it()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(1);

        hosts.Generation = 1;

        Assert.Contains("move its files", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(1))).Message);
    }

    [Fact]
    public async Task Backup_keeps_its_snapshot_while_the_node_replaces_it()
    {
        using var hosts = await StartWithOneWrite();
        Assert.IsType<RequestOutcome.Done>(await hosts[1].Operators.TryTakeSnapshot());
        var backup = await hosts[1].CreateBackupAsync(Cluster);
        await hosts[1].ProposeAsync("b");
        Assert.IsType<RequestOutcome.Done>(await hosts[1].Operators.TryTakeSnapshot());
        hosts.Stop(1);

        Assert.True(DataDirectory.Inspect(hosts.GetPath(1)).Report.SnapshotIndex > backup.Info.LastIndex);
        Assert.Equal(backup.Info, BackupFile.Verify(await hosts.Save(backup)));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Survivor_of_two_lost_disks_explains_the_loss_and_is_recovered()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(1, 2, 3);
        hosts.Wipe(1);
        hosts.Wipe(3);
        await hosts.Start(1, 2);
        await hosts.WaitForLog(2, "S1 has answered with a wiped or replaced disk, S3 does not answer");
        Assert.Contains("'rxraft recover'", await hosts.DescribeReadiness(2));
        Assert.Equal(LogIndex.Zero, hosts[2].State.CommitIndex);        // the acknowledged write looks uncommitted
        hosts.Stop(1, 2);

        await DataDirectory.RecoverAsync(hosts.GetPath(2), new() { Lost = [1, 3] });
        await hosts.Start(1, 2, 3);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Returning_old_node_is_kept_out_until_its_directory_is_emptied()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(1, 2, 3);
        await DataDirectory.RecoverAsync(hosts.GetPath(1), new() { Lost = [2, 3] });
        hosts.Wipe(2);
        await hosts.Start(1, 2, 3);

        await hosts[1].ProposeAsync("b");
        await hosts.WaitForLog(3, "all other nodes must start with empty directories");
        Assert.DoesNotContain(new NodeId(3), hosts[1].State.Configuration.Members);

        hosts.Stop(3);
        hosts.Wipe(3);
        await hosts.Start(3);
        Assert.Equal(Array("a", "b"), await hosts.ReadEverywhere());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Node_that_is_restored_beside_its_running_cluster_serves_nobody_and_draws_no_clients_away()
    {
        using var hosts = new DurableHosts
        {
            AddNode = (services, section) => services.AddRaft(section, ListStateMachine.Instance).ServeClients(),
        };
        await hosts.Start(1, 2, 3);
        await hosts[1].ProposeAsync("a");
        await hosts.ReadEverywhere();
        var backup = await hosts.Save(await hosts[1].CreateBackupAsync(Cluster));
        hosts.Stop(1);
        hosts.Wipe(1);
        await DataDirectory.RestoreAsync(backup, hosts.GetPath(1), new(1), new() { SkipsProbe = true });
        await hosts.Start(1);
        await hosts.WaitFor(1, state => state.Role is Role.Leader);
        await hosts.WaitFor(2, state => state.HasAlarm(AlarmKind.IdentityRejected));

        string[] addresses = [.. hosts.GetService<TcpTransport>(1).PeerAddresses.Values];
        await using var client = RaftClient.Connect(
            new() { Cluster = Cluster.Name, Addresses = addresses, RequestTimeout = TestHosts.MaxWait }, ListStateMachine.Instance);
        await WebHosts.WaitUntil(() => hosts.GetService<TcpTransport>(1).Clients.Count == 1);
        foreach (var command in new[] { "b", "c" }) await client.ProposeAsync(command);

        Assert.Equal(Array("a", "b", "c"), await hosts[3].ReadAsync(state => state));
        Assert.Contains("cannot serve: the restore is not confirmed yet", await hosts.DescribeReadiness(1));
    }

    [Fact]
    public async Task Node_that_was_restored_by_mistake_is_replaced_like_a_lost_disk()
    {
        using var hosts = await StartWithRestoredFirstNode();
        hosts.Stop(1);
        hosts.Wipe(1);
        await hosts.Start(1);

        await hosts.GetService<RaftOperations>(2).RemoveMemberAsync(new(1));
        await hosts.GetService<RaftOperations>(2).AddMemberAsync(new(1), hosts.GetService<TcpTransport>(2).PeerAddresses[new(1)]);

        Assert.Equal(Array("a", "after the backup"), await hosts.ReadEverywhere());
    }

    [Fact]
    public async Task Restored_node_serves_when_the_established_nodes_that_rejected_it_are_emptied()
    {
        using var hosts = await StartWithRestoredFirstNode();

        hosts.Stop(2, 3);
        hosts.Wipe(2);
        hosts.Wipe(3);
        await hosts.Start(2, 3);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Backup_of_a_stopped_survivor_is_restored_instead_of_a_recovery()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(1, 2, 3);
        var backup = await hosts.Save(DataDirectory.CreateBackup(hosts.GetPath(1)));
        for (var id = 1; id <= 3; id++) hosts.Wipe(id);

        await DataDirectory.RestoreAsync(backup, hosts.GetPath(1), new(1), new() { SkipsProbe = true });
        await hosts.Start(1, 2, 3);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Directory_that_was_moved_while_its_node_was_stopped_is_no_old_copy()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(3);
        var copy = Directory.CreateDirectory(hosts.GetPath("copy")).FullName;
        foreach (var file in Directory.GetFiles(hosts.GetPath(3))) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        hosts.Wipe(3);
        Directory.Move(copy, hosts.GetPath(3));     // the files are new, as on another disk

        await hosts.Start(3);
        hosts.Stop(1);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Node_does_not_start_again_on_a_directory_that_peers_proved_old()
    {
        using var hosts = await StartWithOneWrite();
        hosts.Stop(3);
        var copy = Directory.CreateDirectory(hosts.GetPath("copy")).FullName;
        foreach (var file in Directory.GetFiles(hosts.GetPath(3))) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        await hosts.Start(3);
        await hosts[3].ProposeAsync("b");
        hosts.Stop(3);
        hosts.Wipe(3);
        Directory.Move(copy, hosts.GetPath(3));
        await hosts.Start(3);
        await hosts.WaitFor(3, state => !state.IsVoter);
        await hosts[3].Operators.TryBootstrap();                                // is rejected, after the earlier writes are durable
        hosts.Stop(3);

        Assert.Contains("is an old copy", (await Assert.ThrowsAsync<StorageUnusableException>(() => hosts.Start(3))).Message);
    }

    /// <summary>S2 and S3 are the established cluster, and have rejected S1.</summary>
    private static async Task<DurableHosts> StartWithRestoredFirstNode()
    {
        var hosts = await StartWithOneWrite();
        var backup = await hosts.Save(await hosts[1].CreateBackupAsync(Cluster));
        hosts.Stop(1);
        hosts.Wipe(1);
        await hosts[2].ProposeAsync("after the backup");
        await DataDirectory.RestoreAsync(backup, hosts.GetPath(1), new(1), new() { SkipsProbe = true });
        await hosts.Start(1);
        await hosts.WaitFor(2, state => state.HasAlarm(AlarmKind.IdentityRejected));
        return hosts;
    }

    private static async Task<DurableHosts> StartWithOneWrite()
    {
        var hosts = new DurableHosts();
        await hosts.Start(1, 2, 3);
        await hosts[1].ProposeAsync("a");
        await hosts.ReadEverywhere();
        for (var id = 1; id <= 3; id++) await hosts.WaitFor(id, state => state.DurableIndex >= state.CommitIndex);
        return hosts;
    }
}

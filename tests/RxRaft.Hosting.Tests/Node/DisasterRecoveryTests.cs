using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting;

/// <summary>The recipes for backups and lost disks, with real files and sockets.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class DisasterRecoveryTests
{
    private static readonly ClusterName Cluster = new("test");

    [Theory]
    [InlineData("test", 10)]
    [InlineData("staging", 50_000)]         // without a snapshot, the joining nodes replay the whole log
    [Trait(Category.Name, Category.Slow)]
    public async Task Backup_under_load_restores_all_acknowledged_writes_and_their_keys(string name, int snapshotEntries)
    {
        await using var old = new DurableHosts(snapshotEntries: snapshotEntries);
        await old.StartAll();
        await old[S1].ProposeAsync("first", "key");
        using var end = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            for (var i = 0; !end.IsCancellationRequested; i++) await old[S1].ProposeAsync($"{i}");
        });
        for (var i = 0; i < 20; i++) await old[S1].ProposeAsync("more");
        var acknowledged = await old[S1].ProposeAsync("last");
        var backup = await old[old.IsLeader(S2) ? S3 : S2].Node.CreateBackupAsync(Cluster);
        for (var i = 0; i < 30; i++) await old[S1].ProposeAsync("later");
        var path = await old.Save(backup);
        await end.CancelAsync();
        await load;

        await using var restored = new DurableHosts(name);
        await DataDirectory.RestoreAsync(path, restored.GetPath(S3), S3, new() { Cluster = new(name), SkipsProbe = name == "test" });
        await restored.StartAll();

        var state = await restored.ReadEverywhere();
        Assert.Equal((await old.ReadEverywhere()).Take(Math.Max(acknowledged, state.Count)), state);
        Assert.DoesNotContain("later", state);
        Assert.Equal(1, await restored[S1].ProposeAsync("first", "key"));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Older_generation_is_refused_only_after_a_restored_cluster_has_served()
    {
        await using var hosts = new DurableHosts { Options = { ["DataGeneration"] = "1" } };
        await hosts.StartAll();
        await hosts[S1].ProposeAsync("saved");
        var backup = await hosts.Save(await hosts[S1].Node.CreateBackupAsync(Cluster));
        await hosts[S1].ProposeAsync("discarded");
        Assert.Empty(await RestartAndRead(generation: 7));       // a typo
        await DataDirectory.RestoreAsync(backup, Path.Combine(hosts.GetPath(S1), "generation-2"), S1, new() { SkipsProbe = true });
        Assert.Equal(["saved", "discarded"], await RestartAndRead(generation: 1));

        Assert.Equal(["saved"], await RestartAndRead(generation: 2));
        var ids = hosts.Ids;
        foreach (var id in ids) await hosts.WaitFor(id, _ => File.Exists(Path.Combine(hosts.GetPath(id), "generation-2.restored")));

        await hosts.Stop(ids);
        hosts.Options["DataGeneration"] = "1";
        foreach (var id in ids) Assert.Contains("set it to 2", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(id))).Message);

        await hosts.Stop(ids);
        hosts.Options.Remove("DataGeneration");
        Assert.Contains("set it to 2", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(S1))).Message);

        async Task<string[]> RestartAndRead(int generation)
        {
            await hosts.Stop(S1, S2, S3);
            hosts.Options["DataGeneration"] = $"{generation}";
            await hosts.StartAll();
            return [.. await hosts.ReadEverywhere()];
        }
    }

    [Fact]
    public async Task First_generation_does_not_hide_the_data_from_before_it()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S1);

        hosts.Options["DataGeneration"] = "1";

        Assert.Contains("move its files", (await Assert.ThrowsAnyAsync<Exception>(() => hosts.Start(S1))).Message);
    }

    [Fact]
    public async Task Backup_keeps_its_snapshot_while_the_node_replaces_it()
    {
        await using var hosts = await StartWithOneWrite();
        Assert.IsType<RequestOutcome.Done>(await hosts[S1].Node.Operators.TryTakeSnapshot());
        var backup = await hosts[S1].Node.CreateBackupAsync(Cluster);
        await hosts[S1].ProposeAsync("b");
        Assert.IsType<RequestOutcome.Done>(await hosts[S1].Node.Operators.TryTakeSnapshot());
        await hosts.Stop(S1);

        Assert.True(DataDirectory.Inspect(hosts.GetPath(S1)).Report.SnapshotIndex > backup.Info.LastIndex);
        Assert.Equal(backup.Info, BackupFile.Verify(await hosts.Save(backup)));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Survivor_of_two_lost_disks_explains_the_loss_and_is_recovered()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S1, S2, S3);
        await hosts.Wipe(S1, S3);
        await hosts.Start(S1, S2);
        await hosts.WaitForWarning(S2, "S1 has answered with another disk or an old RxRaft, S3 does not answer");
        Assert.Contains("'rxraft recover'", await hosts.DescribeReadiness(S2));
        Assert.Equal(LogIndex.Zero, hosts[S2].Node.State.CommitIndex);        // the acknowledged write looks uncommitted
        await hosts.Stop(S1, S2);

        await DataDirectory.RecoverAsync(hosts.GetPath(S2), new() { Lost = [1, 3] });
        await hosts.StartAll();

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Returning_old_node_is_kept_out_until_its_directory_is_emptied()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S1, S2, S3);
        await DataDirectory.RecoverAsync(hosts.GetPath(S1), new() { Lost = [2, 3] });
        await hosts.Wipe(S2);
        await hosts.StartAll();

        await hosts[S1].ProposeAsync("b");
        await hosts.WaitForWarning(S3, "all other nodes must start with empty directories");
        Assert.DoesNotContain(S3, hosts[S1].Node.State.Configuration.Members);

        await hosts.Wipe(S3);
        await hosts.Start(S3);
        Assert.Equal(Array("a", "b"), await hosts.ReadEverywhere());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Node_that_is_restored_beside_its_running_cluster_serves_nobody_and_draws_no_clients_away()
    {
        await using var hosts = new DurableHosts
        {
            AddNode = (services, section) => services.AddRaft(section).AddStateMachine(ListStateMachine.Instance).ServeClients(),
        };
        await hosts.StartAll();
        await hosts[S1].ProposeAsync("a");
        await hosts.ReadEverywhere();
        var backup = await hosts.Save(await hosts[S1].Node.CreateBackupAsync(Cluster));
        await hosts.Wipe(S1);
        await DataDirectory.RestoreAsync(backup, hosts.GetPath(S1), S1, new() { SkipsProbe = true });
        await hosts.Start(S1);
        await hosts.WaitFor(S1, state => state.Role is Role.Leader);
        await hosts.WaitFor(S2, state => state.HasAlarm(AlarmKind.IdentityRejected));

        string[] addresses = [.. hosts.GetService<TcpTransport>(S1).PeerAddresses.Values];
        await using var client = RaftClient.Connect(
            new() { Cluster = Cluster.Name, Addresses = addresses, RequestTimeout = MaxWait }, ListStateMachine.Instance);
        await WaitUntil(() => hosts.GetService<TcpTransport>(S1).Clients.Count == 1);
        foreach (var command in new[] { "b", "c" })
            await client.GetClient<Arr<string>>().ProposeAsync(ListStateMachine.Instance.Wrap(command));

        Assert.Equal(Array("a", "b", "c"), await hosts[S3].ReadAsync(state => state));
        Assert.Contains("cannot serve: the restore is not confirmed yet", await hosts.DescribeReadiness(S1));
    }

    [Fact]
    public async Task Node_that_was_restored_by_mistake_is_replaced_like_a_lost_disk()
    {
        await using var hosts = await StartWithRestoredFirstNode();
        await hosts.Wipe(S1);
        await hosts.Start(S1);

        await hosts.GetService<RaftOperations>(S2).RemoveMemberAsync(S1);
        await hosts.GetService<RaftOperations>(S2).AddMemberAsync(S1, hosts.GetAddress(S1));

        Assert.Equal(Array("a", "after the backup"), await hosts.ReadEverywhere());
    }

    [Fact]
    public async Task Restored_node_serves_when_the_established_nodes_that_rejected_it_are_emptied()
    {
        await using var hosts = await StartWithRestoredFirstNode();

        await hosts.Wipe(S2, S3);
        await hosts.Start(S2, S3);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Backup_of_a_stopped_survivor_is_restored_instead_of_a_recovery()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S1, S2, S3);
        var backup = await hosts.Save(DataDirectory.CreateBackup(hosts.GetPath(S1)));
        await hosts.Wipe(S1, S2, S3);

        await DataDirectory.RestoreAsync(backup, hosts.GetPath(S1), S1, new() { SkipsProbe = true });
        await hosts.StartAll();

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Directory_that_was_moved_while_its_node_was_stopped_is_no_old_copy()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S3);
        hosts.CopyDirectory(S3, "copy");
        await hosts.Wipe(S3);
        Directory.Move(hosts.GetPath("copy"), hosts.GetPath(S3));     // the files are new, as on another disk

        await hosts.Start(S3);
        await hosts.Stop(S1);

        Assert.Equal("a", Assert.Single(await hosts.ReadEverywhere()));
    }

    [Fact]
    public async Task Node_does_not_start_again_on_a_directory_that_peers_proved_old()
    {
        await using var hosts = await StartWithOneWrite();
        await hosts.Stop(S3);
        hosts.CopyDirectory(S3, "copy");
        await hosts.Start(S3);
        await hosts[S3].ProposeAsync("b");
        await hosts.Wipe(S3);
        Directory.Move(hosts.GetPath("copy"), hosts.GetPath(S3));
        await hosts.Start(S3);
        await hosts.WaitFor(S3, state => !state.IsVoter);
        await hosts[S3].Node.Operators.TryBootstrap();                                // is rejected, after the earlier writes are durable
        await hosts.Stop(S3);

        Assert.Contains("is an old copy", (await Assert.ThrowsAsync<StorageUnusableException>(() => hosts.Start(S3))).Message);
    }

    /// <summary>S2 and S3 are the established cluster, and have rejected S1.</summary>
    private static async Task<DurableHosts> StartWithRestoredFirstNode()
    {
        var hosts = await StartWithOneWrite();
        var backup = await hosts.Save(await hosts[S1].Node.CreateBackupAsync(Cluster));
        await hosts.Wipe(S1);
        await hosts[S2].ProposeAsync("after the backup");
        await DataDirectory.RestoreAsync(backup, hosts.GetPath(S1), S1, new() { SkipsProbe = true });
        await hosts.Start(S1);
        await hosts.WaitFor(S2, state => state.HasAlarm(AlarmKind.IdentityRejected));
        return hosts;
    }

    private static async Task<DurableHosts> StartWithOneWrite()
    {
        var hosts = new DurableHosts();
        await hosts.StartAll();
        await hosts[S1].ProposeAsync("a");
        await hosts.ReadEverywhere();
        foreach (var id in hosts.Ids) await hosts.WaitFor(id, state => state.DurableIndex >= state.CommitIndex);
        return hosts;
    }
}

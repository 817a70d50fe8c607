using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class QuorumRecoveryTests
{
    private static readonly RecoveryOptions TwoLost = new() { Lost = [2, 3], ProbeTimeout = TimeSpan.FromMinutes(1) };
    private static readonly ClusterConfiguration FiveVoters = ClusterConfiguration.Of(1, 2, 3, 4, 5);

    [Theory]
    [InlineData(8)]
    [InlineData(900)]           // needs a new segment
    public async Task Crash_leaves_either_the_old_cluster_or_the_new_one_with_the_whole_log(int commandBytes)
    {
        var (files, crashes, random) = (OldCluster.Create(commandBytes: commandBytes), new List<SimulatedFileSystem>(), new Random(1));
        var old = StoppedStorage.Read(files).State;
        files.BeforeChange = _ => crashes.AddRange(OldCluster.Crash(files, random));
        await Recover(files, TwoLost);

        OldCluster.AssertIsNewCluster(files.SimulateCrash(() => false), old.Log);
        foreach (var crashed in crashes)
        {
            if (StoppedStorage.Read(crashed).State == old) await Recover(crashed, TwoLost);
            OldCluster.AssertIsNewCluster(crashed, old.Log);
        }
    }

    [Fact]
    public async Task Dry_run_changes_nothing()
    {
        var files = OldCluster.Create();
        files.BeforeChange = Assert.Fail;

        Assert.Equal(12UL, (await Recover(files, TwoLost with { DryRun = true })).LastIndex);
    }

    [Theory]
    [InlineData(new ulong[] { 2 }, "S3 may have acknowledged writes")]
    [InlineData(new ulong[] { 1, 2, 3 }, "/disk is the directory of S1 itself")]
    [InlineData(new ulong[] { 2, 4 }, "S4 is named as lost, but")]
    public async Task Exactly_the_other_voters_must_be_named(ulong[] lost, string message) =>
        Assert.StartsWith(message, await Refuse(OldCluster.Create(), new() { Lost = lost }));

    [Theory]
    [InlineData(5, 1)]
    [InlineData(4, 13)]
    public async Task Survivor_with_a_later_log_must_be_recovered_instead(ulong term, ulong index) => Assert.EndsWith(
        "recover the directory of S4 instead",
        await Refuse(OldCluster.Create(FiveVoters), new() { Lost = [2, 3, 5], Survivors = [new(4, term, index)] }));

    [Theory]
    [InlineData(3, 99)]
    [InlineData(4, 12)]
    public async Task Survivor_with_a_lower_term_or_a_higher_id_must_be_emptied(ulong term, ulong index) => Assert.Contains(
        (await Recover(OldCluster.Create(FiveVoters), new() { Lost = [2, 3, 5], Survivors = [new(4, term, index)] })).Warnings,
        warning => warning.StartsWith("S4 still belongs to the old cluster", StringComparison.Ordinal));

    [Fact]
    public async Task Survivors_that_are_a_quorum_are_not_recovered() =>
        Assert.EndsWith("start S1 S2", await Refuse(OldCluster.Create(), new() { Lost = [3], Survivors = [new(2, 4, 1)] }));

    [Fact]
    public async Task Old_copy_counts_in_no_quorum_and_starts_after_its_recovery()
    {
        var files = OldCluster.Create(stored: OldCluster.OldCopy);
        var old   = StoppedStorage.Read(files).Log;

        await Recover(files, new() { Lost = [3], Survivors = [new(2, 4, 1)] });

        OldCluster.AssertIsNewCluster(files, old);
    }

    [Fact]
    public async Task Joint_configuration_needs_both_majorities_and_all_its_voters_named()
    {
        var files = OldCluster.Create(new ClusterConfiguration.Joint(Ids(1, 2, 3), Ids(3, 4, 5), Learners: Ids(6)));
        var options = new RecoveryOptions { Lost = [3], Survivors = [new(2, 4, 1)] };

        Assert.StartsWith("S4 S5 may have", await Refuse(files, options));
        Assert.Contains("The learner S6", string.Concat((await Recover(files, options with { Lost = [3, 4, 5] })).Warnings));
    }

    [Fact]
    public async Task Learner_can_be_recovered()
    {
        var files = OldCluster.Create(new ClusterConfiguration.Simple(Ids(2, 3), Learners: Ids(1)));
        var old   = StoppedStorage.Read(files).Log;

        await Recover(files, TwoLost);

        OldCluster.AssertIsNewCluster(files, old);
    }

    [Fact]
    public async Task Survivor_that_was_already_recovered_prevents_a_second_cluster()
    {
        var recovered = OldCluster.Create();
        await Recover(recovered, TwoLost);
        var other = StoppedStorage.Read(recovered) with { Node = new(4) };

        Assert.Contains("belongs to the cluster", await Refuse(OldCluster.Create(FiveVoters), new() { Lost = [2, 3, 5] }, other));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Node_that_accepts_a_connection_prevents_the_recovery(bool isAddressInLog)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = $"localhost:{((IPEndPoint)listener.LocalEndpoint).Port}";

        Assert.StartsWith($"S2 answers at {address}", isAddressInLog
            ? await Refuse(OldCluster.Create(addressOfS2: address), TwoLost)
            : await Refuse(OldCluster.Create(), TwoLost with { Addresses = new Dictionary<ulong, string> { [2] = address } }));
    }

    [Fact]
    public async Task Node_behind_a_dead_first_address_prevents_the_recovery()
    {
        if (!DeadAddress.IsSupported) return;

        using var listener = new TcpListener(FreePorts.GetEndPoint());
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        using var dead = new DeadAddress(new(IPAddress.IPv6Loopback, port), accepts: false);
        var options = TwoLost with
        {
            Network = new SocketNetwork { LookUp = _ => [IPAddress.IPv6Loopback, IPAddress.Loopback] },
        };

        Assert.StartsWith("S2 answers at", await Refuse(OldCluster.Create(addressOfS2: $"peer:{port}"), options));
    }

    [Fact]
    public async Task Node_at_an_address_that_no_leader_has_recorded_prevents_the_recovery()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var moved = OldCluster.Stored.Info with { Disk = new(22), Address = $"{listener.LocalEndpoint}" };
        var files = OldCluster.Create(
            addressOfS2: $"{FreePorts.GetEndPoint()}", stored: OldCluster.Stored with { Peers = NodeMap.Of((new NodeId(2), moved)) });

        Assert.StartsWith($"S2 answers at {moved.Address}", await Refuse(files, TwoLost));
    }

    [Fact]
    public async Task Member_without_an_address_is_reported() => Assert.StartsWith(
        "S3 was not probed",
        Assert.Single((await Recover(OldCluster.Create(addressOfS2: $"{FreePorts.GetEndPoint()}"), TwoLost)).Warnings));

    [Fact]
    public async Task Address_without_a_port_is_refused() => Assert.StartsWith(
        "The address of S2", await Refuse(OldCluster.Create(), TwoLost with { Addresses = new Dictionary<ulong, string> { [2] = "kv" } }));

    private static Set<Ascending<NodeId>, NodeId> Ids(params ulong[] ids) => ClusterConfiguration.Of(ids).MemberSet;

    private static Task<NewClusterReport> Recover(SimulatedFileSystem files, RecoveryOptions options, params StoppedStorage[] others) =>
        QuorumRecovery.RecoverAsync(files, toSeq(others), options, default);

    private static async Task<string> Refuse(SimulatedFileSystem files, RecoveryOptions options, params StoppedStorage[] others)
    {
        var changes = files.ChangeCount;
        var refusal = await Assert.ThrowsAsync<RecoveryRefusedException>(() => Recover(files, options, others));
        Assert.Equal(changes, files.ChangeCount);
        return refusal.Message;
    }
}

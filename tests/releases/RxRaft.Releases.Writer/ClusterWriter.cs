using System.Net;
using System.Net.Sockets;
using RxRaft.Hosting;
using RxRaft.Releases.Domain;
using RxRaft.Testing;

namespace RxRaft.Releases.Writer;

/// <summary>Runs a cluster of one voter through three rounds of changes, and leaves its data directory and its values.</summary>
/// <remarks>
/// The timers and the outbox work only in the first round, so those of the later rounds stay pending. A restart follows that round.
/// A snapshot follows the second round, so each kind of data is both in the snapshot and in the entries after it.
/// </remarks>
/// <param name="takesSnapshot">Whether to write <see cref="ReleaseFolder.WithSnapshot"/>, with the backup and the journal.</param>
internal sealed class ClusterWriter(ReleaseFolder folder, bool takesSnapshot)
{
    /// <summary>The address in the data. Nothing can listen there, so a test that opens the data calls no stranger.</summary>
    private const string StoredAddress = "127.0.0.1:0";

    private readonly string name = takesSnapshot ? ReleaseFolder.WithSnapshot : ReleaseFolder.WithoutSnapshot;
    private readonly CoordinationHistory coordination = new();

    public async Task WriteAsync()
    {
        var options = new ShopNodeOptions(folder.GetDataDirectory(name), FindFreeAddress()) { Configure = Configure };
        await using (var first = await ShopNode.StartAsync(options with { Shop = new(maxFeatureLevel: 1), Deliver = _ => { } }))
        {
            await WriteRoundAsync(first, round: 1);
            await Polling.WaitUntilAsync(async () => HasFinishedFirstRound(await first.Shop.ReadStateAsync()));
        }

        var shop = new Shop(maxFeatureLevel: takesSnapshot ? 2 : 1) { SuspendsTimers = true };
        using var learner = ReservePort();
        var second = options with { Shop = shop, Configure = raft => ConfigureSecondStart(raft, learner.LocalEndPoint!) };
        await using var node = await ShopNode.StartAsync(second);
        await Polling.WaitUntilAsync(async () => (await node.Operations.GetStatusAsync()).FeatureLevel == shop.MaxFeatureLevel);
        await WriteRoundAsync(node, round: 2);
        if (takesSnapshot) await AddAndRemoveLearnerAsync(node.Operations);
        if (takesSnapshot) await node.Operations.TakeSnapshotAsync();
        await WriteRoundAsync(node, round: 3);
        if (takesSnapshot) await node.Operations.AddLearnerAsync(new(2));

        var values = await StoredValues.ReadAsync(node);
        await File.WriteAllTextAsync(folder.GetValuesFile(name), StoredValues.Format(values));

        var backupPath = Path.GetTempFileName();
        await Polling.WaitUntilAsync(() => HasCurrentDigestAsync(node, shop, backupPath));
        if (takesSnapshot) File.Copy(backupPath, folder.Backup);
        File.Delete(backupPath);
    }

    private static IPEndPoint FindFreeAddress()
    {
        using var socket = ReservePort();
        return (IPEndPoint)socket.LocalEndPoint!;
    }

    /// <summary>Binds a port without listening, so that it refuses all connections.</summary>
    private static Socket ReservePort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, port: 0));
        return socket;
    }

    /// <summary>Leaves a removed node in the configuration, and an address in the journal.</summary>
    private static async Task AddAndRemoveLearnerAsync(RaftOperations operations)
    {
        using var port = ReservePort();
        await operations.AddLearnerAsync(new(3), $"{port.LocalEndPoint}");
        await operations.RemoveMemberAsync(new(3));
    }

    private static bool HasFinishedFirstRound(ShopState state) =>
        state.Receipts.Items.IsEmpty
        && state.Orders[ShopHistory.GetExpiringOrder(1)].Status == OrderStatus.Expired
        && state.Orders[ShopHistory.GetShippingOrder(1)].Status == OrderStatus.Shipped;

    private void Configure(RaftOptions raft)
    {
        raft.Peers["1"] = StoredAddress;
        raft.Protocol = raft.Protocol with { StateCheckInterval = TimeSpan.FromSeconds(1) };
        raft.Journal = takesSnapshot ? new() { Directory = folder.Journal } : null;
    }

    /// <summary>Also lists the learner, which never starts. At the first start, the node would wait for it.</summary>
    /// <remarks>Only the address that a node announces itself is stored, so the data has none for the learner.</remarks>
    private void ConfigureSecondStart(RaftOptions raft, EndPoint learner)
    {
        Configure(raft);
        if (takesSnapshot) raft.Peers["2"] = $"{learner}";
    }

    private async Task WriteRoundAsync(ShopNode node, int round)
    {
        await using var orleans = new OrleansTables(node.Address);
        await orleans.WriteRoundAsync(round);
        await coordination.WriteRoundAsync(node, round);
        await ShopHistory.WriteRoundAsync(node, round);
    }

    /// <summary>Returns whether the node has stored a digest that covers its last command. Only a backup shows that.</summary>
    private static async Task<bool> HasCurrentDigestAsync(ShopNode node, Shop shop, string backupPath)
    {
        using (var backup = await node.Operations.CreateBackupAsync())
        await using (var file = File.Create(backupPath))
            await backup.WriteToAsync(file);

        var replay = UpgradeTest.RunOnBackup(shop, backupPath);
        return replay.CheckedCommandCount == replay.CommandCount;
    }
}

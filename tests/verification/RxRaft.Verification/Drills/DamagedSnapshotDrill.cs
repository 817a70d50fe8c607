using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>runbook.md, "Damaged files": one flipped bit in the snapshot of the running leader, and in that of a stopped node.</summary>
internal sealed class DamagedSnapshotDrill(DrillSite site)
    : Drill(site, size: 3, AlarmKind.SnapshotDamaged, AlarmKind.ApplyStopped, AlarmKind.IdentityRejected)
{
    /// <summary>Without trailing entries, an empty node needs the leader's snapshot.</summary>
    protected override string[] GetSettings(ServiceNode node) => ["Storage:CheckInterval=00:00:01", "Snapshots:TrailingEntries=0"];

    protected override async Task RehearseAsync()
    {
        await StartUnderLoadAsync();
        foreach (var node in Nodes) await RunToolAsync("snapshot", Done, $"{node} has a snapshot", [node]);

        var leader = await FindLeaderAsync(Nodes);
        BeginStep($"Flip a bit in the snapshot of the running leader {leader}");
        await ExpectRepairAsync(leader, await FlipBitAsync(leader));
        await RunToolAsync("backup ledger.backup", Done, $"from {leader}", [leader]);

        var follower = Nodes.First(node => node != leader);
        BeginStep($"Replace the disk of {follower}");
        follower.Kill();
        EmptyDirectory(follower);
        await StartAsync(follower);
        await WaitForStatusAsync(NeedsAttention, $"{follower}: [^\n]*rxraft replace");
        await RunToolAsync($"replace {follower.Id}", Done, $"{follower} is replaced, and is a voter again");
        await ExpectLogAsync("SnapshotInstalled", follower);

        BeginStep($"Restart {leader} with its repaired snapshot");
        await RestartAsync(leader);
        await WaitUntilHealthyAsync(Nodes);

        var stopped = Nodes.Single(node => node != leader && node != follower);
        BeginStep($"Stop {stopped}, flip a bit in its snapshot, and start it");
        await StopAsync(stopped);
        var file = await FlipBitAsync(stopped);
        await RunToolAsync($"status --data data/{stopped}", Damaged, $"{Path.GetFileName(file)}.*start this node");
        await StartAsync(stopped);
        await ExpectRepairAsync(stopped, file);
        await AuditAsync();

        foreach (var node in Nodes) await StopAsync(node);
        foreach (var node in Nodes) await RunToolAsync($"status --data data/{node}", Done, "intact");
    }

    /// <returns>The damaged file.</returns>
    private static async Task<string> FlipBitAsync(ServiceNode node)
    {
        var snapshots = Directory.GetFiles(node.DataDirectory, "snapshot-*").Where(name => !Path.HasExtension(name));
        var path = snapshots.Max(StringComparer.Ordinal)!;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var (offset, content) = (RandomAccess.GetLength(file) / 2, new byte[1]);
        await RandomAccess.ReadAsync(file, content, offset);
        content[0] ^= 1;
        await RandomAccess.WriteAsync(file, content, offset);
        return path;
    }

    private async Task ExpectRepairAsync(ServiceNode node, string file)
    {
        await ExpectLogAsync("Alarm SnapshotDamaged:", node);
        await ExpectLogAsync("Alarm SnapshotDamaged ended", node);
        await WaitUntilAsync($"{file} is deleted", () => Task.FromResult(!File.Exists(file)));
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
    }
}

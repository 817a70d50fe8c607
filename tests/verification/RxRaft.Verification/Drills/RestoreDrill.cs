using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>runbook.md, "Several clusters": a backup is restored at each node, and later at one while the others run.</summary>
internal sealed class RestoreDrill(DrillSite site) : Drill(site, size: 3, AlarmKind.RestoreUnconfirmed, AlarmKind.IdentityRejected)
{
    protected override async Task RehearseAsync()
    {
        await StartUnderLoadAsync();

        BeginStep("Take a backup, which cannot be restored while the nodes run");
        await Clients.StopAsync();
        await RunToolAsync("backup ledger.backup", Done, "Saved ledger.backup");
        await RunToolAsync("verify ledger.backup", Done, "ledger.backup is intact");
        await RunToolAsync("restore ledger.backup --data other/S1 --node 1", Refused, "--no-probe");

        await RestoreAtEachNodeAsync();
        await RestoreBesideClusterAsync();
        await AuditAsync();
    }

    private async Task RestoreAtEachNodeAsync()
    {
        BeginStep("Lose all disks, and restore the backup at each node");
        foreach (var node in Nodes) node.Kill();
        foreach (var node in Nodes) await RestoreAsync(node);
        await StartAsync(Nodes);
        await WaitForStatusAsync(NeedsAttention, "DIFFERENT CLUSTERS(.* unconfirmed){3}");
        await RunToolAsync("backup wrong.backup", Refused, "different clusters");
        foreach (var node in Nodes) await ExpectNoServiceAsync(node);

        BeginStep("Keep S1: start the others with empty directories");
        foreach (var node in Nodes.Skip(1))
        {
            await StopAsync(node);
            EmptyDirectory(node);
        }

        await StartAsync(Nodes.Skip(1));
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
        Clients.Start();
        await WaitForBookingsAsync();
    }

    private async Task RestoreBesideClusterAsync()
    {
        BeginStep("Restore the old backup at S3, while the others run");
        var (node, others) = (Nodes[2], Nodes.Take(2));
        await StopAsync(node);
        await RestoreAsync(node, " --no-probe");
        await StartAsync(node);
        await WaitForStatusAsync(NeedsAttention, "DIFFERENT CLUSTERS(.* established){2}.* unconfirmed");
        await ExpectNoServiceAsync(node);
        await WaitForBookingsAsync();

        BeginStep("Keep the established cluster: replace S3");
        await StopAsync(node);
        EmptyDirectory(node);
        await StartAsync(node);
        await RunToolAsync("replace 3", Done, "S3 is replaced, and is a voter again", others);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
    }

    private Task RestoreAsync(ServiceNode node, string options = "")
    {
        EmptyDirectory(node);
        return RunToolAsync($"restore ledger.backup --data data/{node} --node {node.Id}{options}", Done, $"{node} is now the only member");
    }

    /// <remarks>The audit would also find the booking, if it were applied later.</remarks>
    private async Task ExpectNoServiceAsync(ServiceNode node)
    {
        await WaitForAnswerAsync(node, "/ready", 503, "Unhealthy");
        var answer = await node.BookAsync("deposit", $"unconfirmed-{node}", euros: 1);
        if (answer.Status == 200) throw new DeployException($"{node} has acknowledged a write before its cluster was confirmed");
        PrintEvidence($"write at {node}", $"{answer.Status} {answer.Text}");
    }
}

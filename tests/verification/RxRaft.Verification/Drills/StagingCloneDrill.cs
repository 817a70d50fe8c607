using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>backup.md, "A clone for tests": a cloned Orleans cluster, with the same <c>ClusterId</c>, beside the original.</summary>
internal sealed class StagingCloneDrill(DrillSite site) : Drill(site, size: 3, AlarmKind.RestoreUnconfirmed)
{
    protected override async Task RehearseAsync()
    {
        BeginStep("Start three silos, and store something in their grains");
        foreach (var silo in Nodes) silo.StartSilo("production", Nodes);
        await WaitForSilosAsync("production", Nodes);
        await CallGrainsAsync(Nodes[0], "old?text=before", "before@production");

        BeginStep("Restore a backup under another name, and start the clone");
        var clone = Site.AddNodes(3, "staging");
        await RunToolAsync("backup orleans.backup", Done, "Saved orleans.backup: cluster production");
        await RunToolAsync("restore orleans.backup --data staging/S1 --node 1 --cluster staging", Done, "new cluster staging");
        foreach (var silo in clone) silo.StartSilo("staging", clone);
        await WaitForSilosAsync("staging", clone);
        await WaitForStatusAsync(Done, "Cluster staging: S. leads", clone);

        BeginStep("Call the same grains in both clusters, through each silo");
        await CallGrainsAsync(Nodes[0], "old?text=after", "after@production");
        foreach (var silo in clone) await CallGrainsAsync(silo, "old", "before@staging");
        foreach (var silo in Nodes)
        {
            await CallGrainsAsync(silo, $"new{silo.Id}?text=real", "real@production");
            await CallGrainsAsync(clone[silo.Id - 1], $"new{silo.Id}", "nothing@staging");
        }

        await CallGrainsAsync(clone[0], "old?text=test", "test@staging");
        foreach (var silo in Nodes) await CallGrainsAsync(silo, "old", "after@production");
        await WaitForSilosAsync("production", Nodes);
        await WaitForStatusAsync(Done, "Cluster production: S. leads");
    }
}

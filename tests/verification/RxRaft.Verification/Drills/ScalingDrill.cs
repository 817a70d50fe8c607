using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>maintenance.md, "Scaling down and up again": from five nodes to three and back, under load.</summary>
internal sealed class ScalingDrill(DrillSite site) : Drill(site, size: 5, AlarmKind.IdentityRejected)
{
    private IEnumerable<ServiceNode> Kept => Nodes.Take(3);

    private IEnumerable<ServiceNode> Extra => Nodes.Skip(3);

    protected override async Task RehearseAsync()
    {
        await StartUnderLoadAsync();

        BeginStep("Stop S4 and S5 without removing them, as fewer replicas do");
        foreach (var node in Extra) await StopAsync(node);
        await WaitForStatusAsync(NeedsAttention, "can tolerate no more failures, although its size allows 2");
        foreach (var node in Kept) await WaitForAnswerAsync(node, "/ready", 200, "Degraded");
        await RunToolAsync("can-stop 1", Refused, "S1 must not stop now");

        BeginStep("Remove them, and take them out of Peers with a rolling restart");
        await RemoveExtraNodesAsync();
        foreach (var node in Extra) EmptyDirectory(node);
        foreach (var node in Kept) await RestartAsync(node, peers: Kept);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
        await WaitForBookingsAsync();

        BeginStep("Go back to five");
        await StartAsync(Extra);
        foreach (var node in Extra)
        {
            await ExpectLogAsync("Alarm IdentityRejected:.*rxraft add", node);
            await WaitForAnswerAsync(node, "/ready", 503, "Unhealthy");
        }

        foreach (var node in Extra) await RunToolAsync($"add {node.Id} {node.RaftEndPoint}", Done, $"{node} is a voter");
        await WaitForStatusAsync(Done, "can tolerate 2 more failures");
        await AuditAsync();

        BeginStep("Go to three in the right order, while S5 leads");
        Clients.Start();
        await TransferAsync(Nodes[4]);
        await RemoveExtraNodesAsync();
        foreach (var node in Extra) await StopAsync(node);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
        await AuditAsync();
    }

    private async Task RemoveExtraNodesAsync()
    {
        foreach (var node in Extra.Reverse()) await RunToolAsync($"remove {node.Id}", Done, $"{node} is removed");
    }
}

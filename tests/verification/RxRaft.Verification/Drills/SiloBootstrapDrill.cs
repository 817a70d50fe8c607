using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>deploying.md, "The first start": two of three silos wait for a quorum, until an operator begins without the third.</summary>
internal sealed class SiloBootstrapDrill(DrillSite site) : Drill(site, size: 3)
{
    protected override async Task RehearseAsync()
    {
        BeginStep("Start two of three silos");
        ServiceNode[] running = [Nodes[0], Nodes[1]];
        foreach (var silo in running) silo.StartSilo("orleans", Nodes);
        foreach (var silo in running) await ExpectLogAsync("run 'rxraft bootstrap'", silo);
        await WaitForStatusAsync(Unavailable, "no leader.*rxraft bootstrap");
        await WaitForAnswerAsync(Nodes[0], "/silos", 503, "The application is starting");

        BeginStep("Bootstrap the cluster, first with a wrong token");
        await RunToolAsync("bootstrap", NotAllowed, "policy 'operators'", [Nodes[0]], token: "wrong");
        await RunToolAsync("bootstrap", Done, "S1", [Nodes[0]]);
        await WaitForSilosAsync("orleans", running);
        await CallGrainsAsync(Nodes[1], "first?text=early", "early@orleans");

        BeginStep("Start the third silo, which joins by itself");
        Nodes[2].StartSilo("orleans", Nodes);
        await WaitForSilosAsync("orleans", Nodes);
        await CallGrainsAsync(Nodes[2], "first", "early@orleans");
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
    }
}

using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>maintenance.md, "Preferred leaders": S3 is preferred, and restarts under load. S1 only breaks ties.</summary>
internal sealed class PreferredLeaderDrill(DrillSite site) : Drill(site, size: 3, AlarmKind.NoLeaderWork)
{
    private ServiceNode Preferred => Nodes[2];

    /// <summary>The delay is short, because each restart doubles it.</summary>
    protected override string[] GetSettings(ServiceNode node) => [$"LeaderPriority={node.Id - 1}", "PreferredLeaderDelay=00:00:02"];

    protected override async Task RehearseAsync()
    {
        await StartUnderLoadAsync();
        await WaitForStatusAsync(Done, "S3 leads.*S1 has 0, S2 has 1, S3 has 2");

        BeginStep("Stop the preferred leader, and start it again");
        await RunToolAsync("can-stop 3 --wait", Done, "S3 may stop now");
        await StopAsync(Preferred);
        await ExpectLogAsync("S3 transferred leadership to", Preferred);
        await ExpectReturnAsync();

        BeginStep("Kill it, and start it again");
        Preferred.Kill();
        await ExpectReturnAsync();

        BeginStep("Choose another leader, and end that choice");
        await TransferAsync(Nodes[1]);
        await WaitForBookingsAsync();
        await WaitForStatusAsync(Done, "An operator has chosen S2");
        await TransferAsync(Preferred);
        await AuditAsync();

        if (Preferred.Log.FirstOrDefault(line => line.Contains("because it has priority", StringComparison.Ordinal)) is { } bounce)
            throw new DeployException($"The preferred leader has given way: {bounce}");
    }

    private async Task ExpectReturnAsync()
    {
        await WaitForStatusAsync(NeedsAttention, "S2 leads");
        await WaitForBookingsAsync();
        await StartAsync(Preferred);
        await WaitForStatusAsync(Done, "S3 leads");
        await WaitForBookingsAsync();
    }
}

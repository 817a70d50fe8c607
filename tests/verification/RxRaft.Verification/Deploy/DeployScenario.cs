using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>A rolling upgrade and three faults, under load. Prints each step, with the answers and log lines that it has checked.</summary>
internal sealed class DeployScenario(IReadOnlyList<ServiceNode> nodes, LedgerClients clients)
    : LedgerScenario(nodes, clients, maxWait: TimeSpan.FromSeconds(60))
{
    /// <exception cref="DeployException">A step has failed.</exception>
    public async Task<LedgerAudit> RunAsync()
    {
        BeginStep("Start three processes of version 1");
        foreach (var node in Nodes) Start(node, version: 1);
        await WaitUntilHealthyAsync(Nodes);
        Clients.Start();
        await WaitForBookingsAsync();

        await UpgradeAsync();
        await SendBadCommandAsync();
        await FreezeLeaderAsync();
        await BlockConnectionAsync();

        BeginStep("Compare the states of all nodes with the answers to the clients");
        await Clients.StopAsync();
        var replicas = await ReadReplicasAsync(Nodes);

        // A replay must not apply the fee of version 2 to old deposits, which would be wrong in the same way at all nodes.
        var deposits = replicas[0].Select(booking => booking.Cents).Where(cents => cents > 0).ToList();
        if (deposits is not [100, .., 99] || !deposits.SequenceEqual(deposits.OrderDescending()))
            throw new DeployException("The rule of version 2 does not begin at one point of the log");
        ExpectNoCriticalLog();
        return LedgerAudit.Create(Clients.Acknowledged, replicas);
    }

    private async Task UpgradeAsync()
    {
        var leader = await FindLeaderAsync(Nodes);
        BeginStep($"Replace the leader {leader} by version 2, while an event stream delays its shutdown");
        await using (await leader.OpenEventStreamAsync()) await ReplaceAsync(leader);
        await ExpectLogAsync($"{leader} transferred leadership to", leader);

        BeginStep("Send a command of version 2 too early");
        Expect(await leader.BookAsync("withdrawal", "early", 1), 503, "Rejected: 2 of 3 nodes cannot apply level 2 yet");

        foreach (var node in Nodes.Where(node => node != leader))
        {
            BeginStep($"Replace {node} by version 2");
            await ReplaceAsync(node);
        }

        await ExpectLogAsync("Feature level raised to 2", Nodes);
        await Clients.BookAsync("withdrawal", "in-time");
    }

    private async Task ReplaceAsync(ServiceNode node)
    {
        await StopAsync(node);
        Start(node, version: 2);
        await WaitUntilHealthyAsync(Nodes);
        await WaitForBookingsAsync();
    }

    private async Task SendBadCommandAsync()
    {
        BeginStep("Send a command that throws");
        Expect(await Nodes[0].BookAsync("deposit", "too-much", long.MaxValue), 422, "OverflowException");
        foreach (var node in Nodes) await ExpectLogAsync("failed and changed nothing: OverflowException.*'deposit'", node);
        await WaitForBookingsAsync();
    }

    private async Task FreezeLeaderAsync()
    {
        var frozen = await FindLeaderAsync(Nodes);
        BeginStep($"Freeze the state machine of the leader {frozen}");
        await frozen.SendAsync("/freeze", body: "");
        await ExpectLogAsync("The state machine is stalled by the command at", frozen);
        await ExpectLogAsync("transfers leadership to S., because its state machine is stalled", frozen);
        await FindLeaderAsync(Nodes.Where(node => node != frozen));

        Expect(await frozen.SendAsync("/live"), 200, "Healthy", "liveness");
        Expect(await frozen.SendAsync("/ready"), 503, "Unhealthy", "readiness");
        Expect(await frozen.SendAsync("/stale-count"), 200, @"^\d+$", "stale read");
        Expect(await frozen.SendAsync("/count"), 503, "timed out.*StateMachineStalled", "read");
        await WaitForBookingsAsync();

        await frozen.SendAsync("/thaw", body: "");
        await WaitUntilHealthyAsync(Nodes);
    }

    private async Task BlockConnectionAsync()
    {
        var leader = await FindLeaderAsync(Nodes);
        var follower = Nodes.First(node => node != leader);
        BeginStep($"Silently block the connection from the leader {leader} to {follower}");
        leader.GetRelayTo(follower).BreakOnlyExistingConnections();
        await ExpectLogAsync($"{follower} has not answered for", leader);
        await WaitForBookingsAsync();
        await WaitUntilHealthyAsync(Nodes);
    }

    private void Start(ServiceNode node, int version) =>       // with many snapshots, so that version 2 starts from one of version 1
        node.Start(version, Nodes, peer => node.GetRelayTo(peer).Address, "Snapshots:Entries=300");
}
